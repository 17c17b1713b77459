using Google.Protobuf;
using Store.History.Kubernetes;
using Store.Protocol.History;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Verifies that Kubernetes objects, which the API server stores in a binary format, are presented as familiar YAML.
/// </summary>
public sealed class KubernetesHistoryTests : KubernetesStoreTestBase
{
    [Fact]
    public async Task An_object_is_shown_as_YAML_according_to_the_Kubernetes_schema()
    {
        var probe = Message((1, Message((2, Message((1, "/ready"), (2, Message((1, 1L), (3, "web"))))))), (2, 5L));
        var container = Message(
            (1, "main"),
            (2, "web:1"),
            (11, probe),
            (8, Message((1, Entry("cpu", Message((1, "500m"))))))
        );
        var pod = Message((2, Message((2, container))));
        await PutAsync(
            "deployments/default/web",
            Object("apps/v1", "Deployment", (1, Metadata("web")), (2, Message((1, 3L), (3, pod))))
        );
        Assert.Equal(
            """
            apiVersion: apps/v1
            kind: Deployment
            metadata:
              name: web
              namespace: default
              uid: "1234"
              creationTimestamp: "2026-11-27T20:34:00Z"
              labels:
                app: "true"
            spec:
              replicas: 3
              template:
                spec:
                  containers:
                  - name: main
                    image: web:1
                    readinessProbe:
                      httpGet:
                        path: /ready
                        port: web
                      initialDelaySeconds: 5
                    resources:
                      limits:
                        cpu: "500m"

            """,
            await RunAsync("show", RegistryPrefix + "deployments/default/web", "--at", "0s")
        );
    }

    [Fact]
    public async Task API_clients_receive_objects_as_YAML_when_they_request_it()
    {
        var writer = (17, Message((1, "kubectl")));
        foreach (var level in new[] { "info", "debug" })
            await PutAsync(
                "configmaps/default/app",
                Object("v1", "ConfigMap", (1, Message((1, "app"), writer)), (2, Entry("level", level)))
            );
        await PutAsync("text", ByteString.CopyFromUtf8("text"));
        var request = new DifferenceRequest
        {
            Key = ByteString.CopyFromUtf8(RegistryPrefix),
            RangeEnd = ByteString.CopyFromUtf8("/registry0"),
            From = new() { Revision = 2 },
            Yaml = true,
        };
        var history = new HistoryService.HistoryServiceClient(Channel);
        using var call = history.Difference(request, cancellationToken: Token);
        Assert.True(await call.ResponseStream.MoveNext(Token));
        var changes = call.ResponseStream.Current.Changes;
        Assert.Equal(
            ["level: info", "level: debug", "text"],
            new[] { changes[0].Before, changes[0].After, changes[1].After }.Select(keyValue =>
                keyValue.Value.ToStringUtf8().Trim().Split('\n')[^1].Trim()
            )
        );
        Assert.StartsWith(
            "apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: app\ndata:",
            changes[0].After.Value.ToStringUtf8(),
            StringComparison.Ordinal
        );
        request.Yaml = false;
        using var raw = history.Difference(request, cancellationToken: Token);
        Assert.True(await raw.ResponseStream.MoveNext(Token));
        Assert.StartsWith(
            "k8s\0",
            raw.ResponseStream.Current.Changes[0].After.Value.ToStringUtf8(),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void Values_that_only_resemble_Kubernetes_objects_are_not_converted()
    {
        var invalidTimestamp = Message((8, Message((1, long.MaxValue))));
        Assert.Null(YamlValue.Render(Object("v1", "ConfigMap", (1, invalidTimestamp))));
        const string head = """{"apiVersion":"v1","kind":"ConfigMap",""";
        Assert.NotNull(YamlValue.Render(ByteString.CopyFromUtf8(head + "\"a\":1}")));
        Assert.Null(YamlValue.Render(ByteString.CopyFromUtf8(head + "\"a\":1,\"a\":2}")));
        // The YAML form of this value would be very large, because each line would be indented by 100 characters.
        var lists = string.Concat(Enumerable.Repeat("[],", 10_000));
        var deep = new string('[', 50) + lists + "[]" + new string(']', 50);
        Assert.Contains(
            "too large to show as YAML",
            YamlValue.Render(ByteString.CopyFromUtf8(head + $"\"a\":{deep}}}")),
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// A NetworkPolicy peer with an empty selector matches everything, whereas a peer without a selector matches
    /// nothing.
    /// </summary>
    [Fact]
    public void Empty_fields_are_shown_where_kubectl_shows_them()
    {
        var peer = Message((2, Message()));
        var rule = Message((2, peer));
        Assert.Equal(
            """
            apiVersion: networking.k8s.io/v1
            kind: NetworkPolicy
            spec:
              podSelector: {}
              ingress:
              - from:
                - namespaceSelector: {}

            """,
            YamlValue.Render(Object("networking.k8s.io/v1", "NetworkPolicy", (2, Message((1, Message()), (2, rule)))))
        );
        // An empty storage class name has a different meaning than an unset name, which selects the default class. An
        // empty volume name is equivalent to an unset volume name.
        Assert.Equal(
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            spec:
              storageClassName: ""

            """,
            YamlValue.Render(Object("v1", "PersistentVolumeClaim", (2, Message((3, ""), (5, "")))))
        );
        Assert.Contains(
            "\nwebhooks:\n- name: a\n",
            YamlValue.Render(
                Object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", (2, Message((1, "a"))))
            ),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void The_Kubernetes_schema_has_no_recursive_messages()
    {
        var messages = KubernetesSchema.Messages.ToDictionary(name => name, name => KubernetesSchema.FieldsOf(name));
        // Repeatedly remove the message types that do not reference any remaining type. If the types contain a cycle,
        // some of them can never be removed.
        while (messages.Count > 0)
        {
            var last = messages
                .Where(message => !message.Value.Any(field => messages.ContainsKey(field.Type)))
                .ToList();
            Assert.NotEmpty(last);
            last.ForEach(message => messages.Remove(message.Key));
        }
    }

    [Fact]
    public async Task Deleted_objects_are_printed_for_kubectl_apply_and_nothing_is_written()
    {
        var data = (2, Entry("app.conf", "a = 1\nb: 2\n"));
        var owner = Message((5, "1"), (6, 1L));
        await PutAsync("configmaps/default/app", Object("v1", "ConfigMap", (1, Metadata("app")), data));
        await PutAsync("configmaps/default/child", Object("v1", "ConfigMap", (1, Message((1, "child"), (13, owner)))));
        await PutAsync(
            "example.com/things/default/t",
            ByteString.CopyFromUtf8(
                """{"apiVersion":"example.com/v1","kind":"Thing","metadata":{"name":"t","uid":"1"}"""
                    + ""","spec":{"size":1},"status":{}}"""
            )
        );
        await PutAsync(CrdKey, ByteString.CopyFromUtf8(ThingCrd));
        await PutAsync("namespaces/default", Object("v1", "Namespace", (1, Message((1, "default")))));
        await PutAsync("pods/default/app-1", Object("v1", "Pod", (1, Metadata("app-1"))));
        await PutAsync("secrets/default/s", ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:key1:..."));
        // Like the API server, first mark the object as terminating and then delete it.
        await PutAsync(
            "configmaps/default/app",
            Object("v1", "ConfigMap", (1, Message((1, "app"), (9, Message((1, 1L))))))
        );
        var last = await DeleteAllAsync() - 1;
        var printed = await RunAsync("restore", RegistryPrefix, "--to", $"{last}");
        var ephemeral =
            "Pods, endpoints, events and similar objects are omitted because Kubernetes recreates them. To print one"
            + $" that was created manually, run: store show KEY --at {last}";
        const string encrypted =
            "Objects omitted because the API server encrypted them: 1. If the API server still has the encryption"
            + " key, restore them with:";
        Assert.Equal(
            $"""
            ---
            apiVersion: v1
            kind: Namespace
            metadata:
              name: default
            ---
            apiVersion: apiextensions.k8s.io/v1
            kind: CustomResourceDefinition
            metadata:
              name: things.example.com
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata:
              name: app
              namespace: default
              labels:
                app: "true"
            data:
              app.conf: |
                a = 1
                b: 2
            ---
            apiVersion: example.com/v1
            kind: Thing
            metadata:
              name: t
            spec:
              size: 1
            # Objects to restore: 4. Pipe this output into 'kubectl apply -f -'. Nothing was written.
            # Objects omitted because their controllers recreate them: 1. Use --children to include them.
            # {ephemeral}
            # {encrypted}
            # store restore /registry/secrets/default/ --to {last} --only-deleted --raw
            # Apply this output twice: the first run creates the CRDs, and the second creates their custom resources.

            """,
            printed
        );
        Assert.Equal(
            $"Restores 6 ({RegistryPrefix}{CrdKey}, {RegistryPrefix}configmaps/default/app,"
                + $" {RegistryPrefix}configmaps/default/child and 3 more), skips 1 object that Kubernetes recreates"
                + $" automatically.\nWrote revision {last + 2}. To undo: store revert {last + 2}\nThe keys were"
                + $" restored, but any external resources that they refer to were not.\n",
            await RunAsync("restore", RegistryPrefix, "--to", $"{last}", "--raw", "--yes")
        );
    }

    /// <summary>A Namespace from Kubernetes 1.20 has the field clusterName (15), which later schemas omit.</summary>
    [Fact]
    public async Task Fields_from_other_Kubernetes_versions_do_not_prevent_an_object_from_being_applied()
    {
        await PutAsync("namespaces/old", Object("v1", "Namespace", (1, Message((1, "old"), (15, "")))));
        await PutAsync("namespaces/new", Object("v1", "Namespace", (1, Message((1, "new"), (99, "future value")))));
        var last = await DeleteAllAsync() - 1;
        Assert.Equal(
            """
            ---
            apiVersion: v1
            kind: Namespace
            metadata:
              name: new
            ---
            apiVersion: v1
            kind: Namespace
            metadata:
              name: old
            # Objects to restore: 2. Pipe this output into 'kubectl apply -f -'. Nothing was written.
            # Fields omitted because they are from a newer Kubernetes version: 1. Use 'store show' to see them.

            """,
            await RunAsync("restore", RegistryPrefix, "--to", $"{last}")
        );
        Assert.Contains(
            "field 99",
            await RunAsync("show", RegistryPrefix + "namespaces/new", "--at", $"{last}"),
            StringComparison.Ordinal
        );
    }

    /// <summary>
    /// Kubernetes automatically creates an IPAddress for each Service, so IPAddress objects are omitted without a
    /// notice.
    /// </summary>
    [Fact]
    public async Task An_object_of_an_unknown_kind_is_reported_with_the_command_that_restores_it()
    {
        var spec = Message((1, "a"));
        await PutAsync("ipaddresses/a", Object("networking.k8s.io/v1", "IPAddress", (1, Message((1, "a"))), (2, spec)));
        await PutAsync("widgets/default/w", Object("new.k8s.io/v9", "Widget", (1, Metadata("w")), (2, spec)));
        var last = await DeleteAllAsync() - 1;
        var expected =
            "# No objects to restore.\n"
            + "# Omitted Widget w because its kind is unknown to this version of the store. To restore its raw"
            + " value, run:\n"
            + $"# store restore /registry/widgets/default/w --to {last} --raw\n";
        Assert.Equal(expected, await RunAsync("restore", RegistryPrefix, "--to", $"{last}"));
        Assert.Equal(expected, await RunAsync("restore", RegistryPrefix, "--to", $"{last}", "--namespace", "default"));
    }

    [Fact]
    public async Task A_custom_resource_is_restored_with_its_CRD_or_omitted()
    {
        await PutAsync("example.com/things/default/t", ByteString.CopyFromUtf8(Thing));
        var revisionWithoutCrd = await DeleteAllAsync() - 1;
        await PutAsync(CrdKey, ByteString.CopyFromUtf8(ThingCrd));
        await PutAsync("example.com/things/default/t", ByteString.CopyFromUtf8(Thing));
        var with = await DeleteAllAsync() - 1;
        string[] things = ["restore", RegistryPrefix + "example.com/things/", "--to"];
        Assert.Equal(
            """
            # No objects to restore.
            # Omitted things.example.com resources because their CRD is missing both now and at the restored revision.

            """,
            await RunAsync([.. things, $"{revisionWithoutCrd}"])
        );
        var printed = await RunAsync([.. things, $"{with}"]);
        Assert.Equal(
            ["kind: CustomResourceDefinition", "kind: Thing"],
            printed.Split('\n').Where(line => line.StartsWith("kind:", StringComparison.Ordinal))
        );
        Assert.Contains("twice", printed, StringComparison.Ordinal);
        // If the CRD still exists, the output does not mention it.
        await PutAsync(CrdKey, ByteString.CopyFromUtf8(ThingCrd));
        printed = await RunAsync([.. things, $"{with}"]);
        Assert.DoesNotContain("CustomResourceDefinition", printed, StringComparison.Ordinal);
        Assert.DoesNotContain("twice", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Encrypted_values_are_restored_only_if_the_current_values_use_the_same_encryption_key()
    {
        await PutAsync("secrets/default/s", ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:old:..."));
        var last = await DeleteAllAsync() - 1;
        await PutAsync("secrets/default/t", ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:new:..."));
        string[] restore = ["restore", RegistryPrefix + "secrets/", "--to", $"{last}", "--raw", "--yes"];
        var (code, output, error) = await TryAsync(restore);
        Assert.Equal(1, code);
        Assert.Matches(
            "^store restore: .*/registry/secrets/ .*k8s:enc:aescbc:v1:old:.*k8s:enc:aescbc:v1:new:",
            Assert.Single(error.TrimEnd().Split('\n'))
        );
        Assert.DoesNotContain("Wrote revision", output, StringComparison.Ordinal);
        await PutAsync("secrets/default/t", ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:old:..."));
        Assert.Contains("Wrote revision", await RunAsync(restore), StringComparison.Ordinal);
    }

    const string CrdKey = "apiextensions.k8s.io/customresourcedefinitions/things.example.com",
        ThingCrd =
            """{"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","metadata":"""
            + """{"name":"things.example.com"}}""",
        Thing = """{"apiVersion":"example.com/v1","kind":"Thing","metadata":{"name":"t","namespace":"default"}}""";
}
