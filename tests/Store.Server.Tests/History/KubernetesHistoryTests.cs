using Google.Protobuf;
using Store.History.Kubernetes;
using Store.Protocol.History;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Objects of a Kubernetes, which its API server keeps in a binary form of its own, as people know
/// them.</summary>
public sealed class KubernetesHistoryTests : KubernetesObjects
{
    [Fact]
    public async Task An_object_is_shown_as_YAML_by_Kubernetes_own_definitions()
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
            await RunAsync("show", Folder + "deployments/default/web", "--at", "0s")
        );
    }

    [Fact]
    public async Task Other_clients_get_objects_as_YAML_when_they_ask_for_it()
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
            Key = ByteString.CopyFromUtf8(Folder),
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
    public void Values_that_only_look_like_objects_are_left_as_they_are()
    {
        var never = Message((8, Message((1, long.MaxValue))));
        Assert.Null(YamlValue.Of(Object("v1", "ConfigMap", (1, never))));
        const string head = """{"apiVersion":"v1","kind":"ConfigMap",""";
        Assert.NotNull(YamlValue.Of(ByteString.CopyFromUtf8(head + "\"a\":1}")));
        Assert.Null(YamlValue.Of(ByteString.CopyFromUtf8(head + "\"a\":1,\"a\":2}")));
        // Each line is indented by a hundred characters.
        var lists = string.Concat(Enumerable.Repeat("[],", 10_000));
        var deep = new string('[', 50) + lists + "[]" + new string(']', 50);
        Assert.Contains(
            "too large to show as YAML",
            YamlValue.Of(ByteString.CopyFromUtf8(head + $"\"a\":{deep}}}")),
            StringComparison.Ordinal
        );
    }

    /// <summary>A peer with an empty selector is everybody, and one without is nobody.</summary>
    [Fact]
    public void What_is_empty_is_shown_where_kubectl_shows_it()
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
            YamlValue.Of(Object("networking.k8s.io/v1", "NetworkPolicy", (2, Message((1, Message()), (2, rule)))))
        );
        // No class is another wish than the default one. No name of a volume is none.
        Assert.Equal(
            """
            apiVersion: v1
            kind: PersistentVolumeClaim
            spec:
              storageClassName: ""

            """,
            YamlValue.Of(Object("v1", "PersistentVolumeClaim", (2, Message((3, ""), (5, "")))))
        );
        Assert.Contains(
            "\nwebhooks:\n- name: a\n",
            YamlValue.Of(
                Object("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", (2, Message((1, "a"))))
            ),
            StringComparison.Ordinal
        );
    }

    [Fact]
    public void No_definition_holds_itself()
    {
        var messages = KubernetesSchema.Messages.ToDictionary(name => name, name => KubernetesSchema.FieldsOf(name));
        // What holds nothing that is left is taken away, until nothing is.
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
        await PutAsync(Definition, ByteString.CopyFromUtf8(DefinitionOfThings));
        await PutAsync("namespaces/default", Object("v1", "Namespace", (1, Message((1, "default")))));
        await PutAsync("pods/default/app-1", Object("v1", "Pod", (1, Metadata("app-1"))));
        await PutAsync("secrets/default/s", ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:key1:..."));
        // As the API server does it: first the object says so, and then it goes.
        await PutAsync(
            "configmaps/default/app",
            Object("v1", "ConfigMap", (1, Message((1, "app"), (9, Message((1, 1L))))))
        );
        var last = await DeleteAllAsync() - 1;
        var printed = await RunAsync("restore", Folder, "--to", $"{last}");
        var byHand = $"One made by hand: store show KEY --at {last}";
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
            # 4 to put back: pipe this into kubectl apply -f -. Nothing was written.
            # 1 left out: their owners make them anew. --children prints them, too.
            # Pods, endpoints, events and the like are left out: Kubernetes makes them anew. {byHand}
            # 1 left out that the API server has encrypted. If it still has the key, this puts them back:
            # store restore /registry/secrets/default/ --to {last} --only-deleted --raw
            # Apply it twice: the first time makes the definitions, the second time what is of them.

            """,
            printed
        );
        Assert.Equal(
            $"Puts back 6 ({Folder}{Definition}, {Folder}configmaps/default/app, {Folder}configmaps/default/child "
                + "and 3 more), skips 1 object that Kubernetes makes anew by itself.\n"
                + $"Revision {last + 2}. To undo: store revert {last + 2}\n"
                + "The keys are restored; what they point to was not.\n",
            await RunAsync("restore", Folder, "--to", $"{last}", "--raw", "--yes")
        );
    }

    /// <summary>A namespace of Kubernetes 1.20 has the field clusterName (15), which later definitions lack.</summary>
    [Fact]
    public async Task Fields_of_other_versions_of_Kubernetes_do_not_keep_an_object_from_being_applied()
    {
        await PutAsync("namespaces/old", Object("v1", "Namespace", (1, Message((1, "old"), (15, "")))));
        await PutAsync("namespaces/new", Object("v1", "Namespace", (1, Message((1, "new"), (99, "a wish")))));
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
            # 2 to put back: pipe this into kubectl apply -f -. Nothing was written.
            # Left out, since this store does not know them: 1 fields of a newer Kubernetes. store show has them.

            """,
            await RunAsync("restore", Folder, "--to", $"{last}")
        );
        Assert.Contains(
            "field 99",
            await RunAsync("show", Folder + "namespaces/new", "--at", $"{last}"),
            StringComparison.Ordinal
        );
    }

    /// <summary>Kubernetes makes an IPAddress for each Service, so nobody needs to hear of it.</summary>
    [Fact]
    public async Task An_object_of_a_kind_that_is_not_known_is_named_with_its_way_back()
    {
        var spec = Message((1, "a"));
        await PutAsync("ipaddresses/a", Object("networking.k8s.io/v1", "IPAddress", (1, Message((1, "a"))), (2, spec)));
        await PutAsync("widgets/default/w", Object("new.k8s.io/v9", "Widget", (1, Metadata("w")), (2, spec)));
        var last = await DeleteAllAsync() - 1;
        var expected = $"""
            # There is nothing to put back.
            # Left out, since its kind is newer than this store: Widget w. This puts it back as it was:
            # store restore /registry/widgets/default/w --to {last} --raw

            """;
        Assert.Equal(expected, await RunAsync("restore", Folder, "--to", $"{last}"));
        Assert.Equal(expected, await RunAsync("restore", Folder, "--to", $"{last}", "--namespace", "default"));
    }

    [Fact]
    public async Task A_custom_resource_comes_with_its_definition_or_not_at_all()
    {
        await PutAsync("example.com/things/default/t", ByteString.CopyFromUtf8(Thing));
        var without = await DeleteAllAsync() - 1;
        await PutAsync(Definition, ByteString.CopyFromUtf8(DefinitionOfThings));
        await PutAsync("example.com/things/default/t", ByteString.CopyFromUtf8(Thing));
        var with = await DeleteAllAsync() - 1;
        string[] things = ["restore", Folder + "example.com/things/", "--to"];
        Assert.Equal(
            """
            # There is nothing to put back.
            # Left out, since their definition is gone, and was gone then: things.example.com

            """,
            await RunAsync([.. things, $"{without}"])
        );
        var printed = await RunAsync([.. things, $"{with}"]);
        Assert.Equal(
            ["kind: CustomResourceDefinition", "kind: Thing"],
            printed.Split('\n').Where(line => line.StartsWith("kind:", StringComparison.Ordinal))
        );
        Assert.Contains("\n# Apply it twice: ", printed, StringComparison.Ordinal);
        // As long as the definition is there, it is nobody's concern.
        await PutAsync(Definition, ByteString.CopyFromUtf8(DefinitionOfThings));
        printed = await RunAsync([.. things, $"{with}"]);
        Assert.DoesNotContain("CustomResourceDefinition", printed, StringComparison.Ordinal);
        Assert.DoesNotContain("twice", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Encrypted_values_are_put_back_only_beside_others_with_the_same_key()
    {
        await PutAsync("secrets/default/s", ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:old:..."));
        var last = await DeleteAllAsync() - 1;
        await PutAsync("secrets/default/t", ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:new:..."));
        string[] restore = ["restore", Folder + "secrets/", "--to", $"{last}", "--raw", "--yes"];
        var (code, output, error) = await TryAsync(restore);
        Assert.Equal(
            (
                1,
                "store restore: what was below /registry/secrets/ is encrypted with k8s:enc:aescbc:v1:old:,"
                    + " and what is there now with "
                    + "k8s:enc:aescbc:v1:new:: the API server may not be able to read it, nor anything beside"
                    + " it. Nothing was written\n"
            ),
            (code, error)
        );
        Assert.DoesNotContain("Revision", output, StringComparison.Ordinal);
        await PutAsync("secrets/default/t", ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:old:..."));
        Assert.Contains("Revision", await RunAsync(restore), StringComparison.Ordinal);
    }

    const string Definition = "apiextensions.k8s.io/customresourcedefinitions/things.example.com",
        DefinitionOfThings =
            """{"apiVersion":"apiextensions.k8s.io/v1","kind":"CustomResourceDefinition","metadata":"""
            + """{"name":"things.example.com"}}""",
        Thing = """{"apiVersion":"example.com/v1","kind":"Thing","metadata":{"name":"t","namespace":"default"}}""";
}
