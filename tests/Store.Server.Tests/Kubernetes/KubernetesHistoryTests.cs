using Google.Protobuf;
using Store.Kubernetes.Objects;
using Store.Protocol.History;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Verifies that Kubernetes objects, which the API server stores in a binary format, are presented as familiar YAML.
/// </summary>
[Tier2]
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
    public async Task A_raw_restore_writes_objects_except_those_that_Kubernetes_recreates()
    {
        await PutAsync("configmaps/default/app", Object("v1", "ConfigMap", (1, Metadata("app"))));
        await PutAsync("pods/default/app-1", Object("v1", "Pod", (1, Metadata("app-1"))));
        var last = await DeleteAllAsync() - 1;
        Assert.Matches(
            $@"^Restores 1 \({RegistryPrefix}configmaps/default/app\), skips 1 object that Kubernetes recreates"
                + $" automatically.\nWrote revision {last + 2}. To undo: store revert {last + 2} --raw .*\nThe keys"
                + " were restored, but any external resources that they refer to were not.\n$",
            await RunAsync("restore", RegistryPrefix, "--at", $"{last}", "--raw", "--yes")
        );
    }

    [Theory]
    [InlineData]
    [InlineData("--yes")]
    public async Task Reverting_an_object_is_rejected_before_a_plan_or_prompt_is_printed(params string[] flags)
    {
        await PutAsync("configmaps/default/app", Object("v1", "ConfigMap", (1, Metadata("app"))));
        var deletion = await DeleteAllAsync();
        var (code, output, error) = await TryAsync(["revert", $"{deletion}", .. flags]);
        Assert.Equal((1, ""), (code, output));
        Assert.Contains(
            $"store restore {RegistryPrefix}configmaps/default/app --at {deletion - 1}",
            error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Fields_from_other_Kubernetes_versions_are_shown()
    {
        await PutAsync("namespaces/new", Object("v1", "Namespace", (1, Message((1, "new"), (99, "future value")))));
        var shown = await RunAsync("show", RegistryPrefix + "namespaces/new", "--at", "0s");
        Assert.Contains("field 99", shown, StringComparison.Ordinal);
    }

    /// <summary>kubectl would apply the items instead of the object.</summary>
    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    public async Task A_custom_resource_is_never_shown_as_a_list(int depth)
    {
        var nested = new string('[', depth) + new string(']', depth);
        var thing = $$"""{"apiVersion":"example.com/v1","kind":"Thing","items":[{"kind":"Attack"}],"a":{{nested}}}""";
        await PutAsync("example.com/things/default/t", ByteString.CopyFromUtf8(thing));
        Assert.DoesNotMatch("items\"?:", await RunAsync("show", RegistryPrefix, "--at", "0s"));
    }

    [Fact]
    public async Task A_raw_restore_warns_about_a_key_that_the_newest_value_does_not_use()
    {
        await PutAsync("secrets/default/s", ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:old:..."));
        var last = await DeleteAllAsync() - 1;
        await PutAsync("secrets/default/t", ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:old:..."));
        string[] restore = ["restore", RegistryPrefix + "secrets/", "--at", $"{last}", "--raw", "--yes"];
        await RunAsync([.. restore, "--dry-run"]);
        await PutAsync("secrets/default/t", ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:new:..."));
        var (code, output, error) = await TryAsync(restore);
        Assert.Equal(0, code);
        Assert.Matches(
            "^Warning: /registry/secrets/default/s .*k8s:enc:aescbc:v1:old:.*k8s:enc:aescbc:v1:new:",
            Assert.Single(error.TrimEnd().Split('\n'))
        );
        Assert.Contains("Wrote revision", output, StringComparison.Ordinal);
    }
}
