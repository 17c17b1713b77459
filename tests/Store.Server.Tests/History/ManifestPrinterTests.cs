using Google.Protobuf;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Tests the manifests that <c>store restore</c> prints. They must be applicable to a Kubernetes cluster that has
/// changed since the restored revision. Stored objects must not be able to inject content into the manifests.
/// </summary>
public sealed class ManifestPrinterTests : KubernetesStoreTestBase
{
    [Fact]
    public async Task A_namespace_is_printed_in_dependency_order_without_allocated_values()
    {
        var port = Message((3, 80L), (5, 30_080L));
        await PutAsync("namespaces/shop", Object("v1", "Namespace", (1, Message((1, "shop")))));
        await PutAsync("namespaces/other", Object("v1", "Namespace", (1, Message((1, "other")))));
        await PutAsync("deployments/shop/web", Object("apps/v1", "Deployment", (1, ShopMetadata("web"))));
        await PutAsync(
            "persistentvolumeclaims/shop/data",
            Object("v1", "PersistentVolumeClaim", (1, ShopMetadata("data")), (2, Message((3, "pv-1"))))
        );
        await PutAsync(
            "services/specs/shop/web",
            Object(
                "v1",
                "Service",
                (1, ShopMetadata("web")),
                (2, Message((1, port), (3, "10.96.0.7"), (18, "10.96.0.7")))
            )
        );
        await PutAsync(
            "services/specs/shop/peers",
            Object("v1", "Service", (1, ShopMetadata("peers")), (2, Message((3, "None"))))
        );
        await PutAsync("configmaps/other/c", Object("v1", "ConfigMap", (1, Metadata("c"))));
        var last = await DeleteAllAsync() - 1;
        Assert.Equal(
            """
            ---
            apiVersion: v1
            kind: Namespace
            metadata:
              name: shop
            ---
            # Volume pv-1 of PVC shop/data no longer exists. The restored PVC gets a new volume without the data.
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata:
              name: data
              namespace: shop
            spec: {}
            ---
            apiVersion: v1
            kind: Service
            metadata:
              name: peers
              namespace: shop
            spec:
              clusterIP: None
            ---
            # Omitted values that Kubernetes had allocated: clusterIP 10.96.0.7, nodePort 30080 of port 80.
            apiVersion: v1
            kind: Service
            metadata:
              name: web
              namespace: shop
            spec:
              ports:
              - port: 80
            ---
            apiVersion: apps/v1
            kind: Deployment
            metadata:
              name: web
              namespace: shop
            # Objects to restore: 5. Pipe this output into 'kubectl apply -f -'. Nothing was written.

            """,
            await RunAsync("restore", RegistryPrefix, "--to", $"{last}", "--namespace", "shop")
        );
    }

    /// <summary>
    /// Without escaping, a user who can create PVCs could trick an administrator into applying arbitrary objects.
    /// </summary>
    [Theory]
    [InlineData("\n")]
    [InlineData("\r")]
    [InlineData("\u0085")]
    [InlineData("\u2028")]
    [InlineData("\u2029")]
    public async Task Line_breaks_in_an_object_cannot_escape_from_a_YAML_comment_or_string(string lineBreak)
    {
        var attack = $"x{lineBreak}---{lineBreak}apiVersion: v1{lineBreak}kind: Attack{lineBreak}";
        await PutAsync(
            "persistentvolumeclaims/shop/data",
            Object("v1", "PersistentVolumeClaim", (1, ShopMetadata("data")), (2, Message((3, attack))))
        );
        await PutAsync(
            "configmaps/shop/c",
            Object("v1", "ConfigMap", (1, ShopMetadata("c")), (2, Entry("a", "1\n" + attack)))
        );
        var version = System.Text.Json.JsonSerializer.Serialize(attack + "/v1");
        await PutAsync(
            attack + "/things/shop/t",
            ByteString.CopyFromUtf8($$$"""{"apiVersion":{{{version}}},"kind":"Thing","metadata":{"name":"t"}}""")
        );
        var printed = await RunAsync("restore", RegistryPrefix, "--to", $"{await DeleteAllAsync() - 1}");
        var lines = printed.Split('\n', '\r', '\u0085', '\u2028', '\u2029');
        Assert.Equal(2, lines.Count(line => line == "---"));
        Assert.DoesNotContain("kind: Attack", lines);
        Assert.Contains("because their CRD is missing", printed, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Old_owner_references_and_binding_annotations_are_omitted()
    {
        var owner = Message((5, "v1"), (1, "ConfigMap"), (3, "owner"), (4, "1234"));
        var bound = Entry("pv.kubernetes.io/bind-completed", "yes");
        await PutAsync(
            "persistentvolumeclaims/shop/data",
            Object("v1", "PersistentVolumeClaim", (1, Message((1, "data"), (3, "shop"), (12, bound), (13, owner))))
        );
        Assert.Equal(
            """
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata:
              name: data
              namespace: shop
            # Objects to restore: 1. Pipe this output into 'kubectl apply -f -'. Nothing was written.

            """,
            await RunAsync("restore", RegistryPrefix, "--to", $"{await DeleteAllAsync() - 1}")
        );
    }

    [Theory]
    [InlineData("data", "1234", "^# Volume pv-1 of PVC shop/data is still reserved")]
    [InlineData("data", "", "^$")]
    [InlineData("other", "5678", "^# Volume pv-1 of PVC shop/data .*another PVC.*without the data")]
    public async Task A_PVC_is_bound_to_its_previous_volume_if_that_volume_is_still_available(
        string claim,
        string uid,
        string notePattern
    )
    {
        await PutClaimAsync();
        var last = await DeleteAllAsync() - 1;
        await PutVolumeAsync(claim, uid);
        var printed = await RunAsync("restore", RegistryPrefix, "--to", $"{last}");
        Assert.Matches(notePattern, printed.Split('\n')[1] is ['#', ..] and var comment ? comment : "");
        Assert.Equal(claim == "data", printed.Contains("volumeName: pv-1", StringComparison.Ordinal));
        Assert.Equal(
            notePattern.Contains("reserved", StringComparison.Ordinal),
            printed.Contains("kubectl patch pv pv-1 ", StringComparison.Ordinal)
        );
    }

    [Fact]
    public async Task A_volume_that_is_restored_with_its_PVC_is_reserved_for_that_PVC()
    {
        await PutClaimAsync();
        await PutVolumeAsync("data", "1234");
        Assert.Equal(
            """
            ---
            apiVersion: v1
            kind: PersistentVolume
            metadata:
              name: pv-1
            spec:
              claimRef:
                namespace: shop
                name: data
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata:
              name: data
              namespace: shop
            spec:
              volumeName: pv-1
            # Objects to restore: 2. Pipe this output into 'kubectl apply -f -'. Nothing was written.

            """,
            await RunAsync("restore", RegistryPrefix, "--to", $"{await DeleteAllAsync() - 1}")
        );
    }

    /// <summary>
    /// Other components can depend on a configured address. For example, every node's configuration contains the
    /// address of the cluster DNS service.
    /// </summary>
    [Fact]
    public async Task Explicitly_configured_addresses_and_ports_are_preserved()
    {
        const string managed =
            """{"f:spec":{"f:clusterIP":{},"f:ports":{"k:{\"port\":53,\"protocol\":\"UDP\"}":{"f:nodePort":{}}}}}""";
        const string applied =
            """{"spec":{"clusterIP":"","ports":[{"port":80,"nodePort":30080},{"port":81,"nodePort":0}]}}""";
        var fields = Message((1, "kubeadm"), (7, Message((1, managed))));
        var annotation = Entry("kubectl.kubernetes.io/last-applied-configuration", applied);
        await PutServiceAsync("dns", (17, fields), Port("UDP", 53, 30_053), Port("TCP", 53, 31_053));
        await PutServiceAsync("web", (12, annotation), Port("TCP", 80, 30_080), Port("TCP", 81, 31_081));
        await PutServiceAsync("odd", (12, Entry("kubectl.kubernetes.io/last-applied-configuration", "{")));
        var printed = await RunAsync("restore", RegistryPrefix, "--to", $"{await DeleteAllAsync() - 1}");
        Assert.Equal(
            [
                "# Omitted values that Kubernetes had allocated: nodePort 31053 of port 53.",
                "nodePort: 30053",
                "clusterIP: \"10.96.0.10\"",
                "# Omitted values that Kubernetes had allocated: clusterIP 10.96.0.10.",
                "# Omitted values that Kubernetes had allocated: clusterIP 10.96.0.10, nodePort 31081 of port 81.",
                "nodePort: 30080",
            ],
            printed
                .Split('\n')
                .Select(line => line.Trim())
                .Where(line =>
                    line.StartsWith("clusterIP", StringComparison.Ordinal)
                    || line.StartsWith("nodePort", StringComparison.Ordinal)
                    || line.StartsWith("# Omitted", StringComparison.Ordinal)
                )
        );
    }

    [Fact]
    public async Task Suggested_commands_for_encrypted_objects_cover_only_the_requested_keys()
    {
        var value = ByteString.CopyFromUtf8("k8s:enc:aescbc:v1:key1:...");
        foreach (var key in new[] { "secrets/a/s", "secrets/b/s", "roles/b/$(id)" })
            await PutAsync(key, value);
        var last = await DeleteAllAsync() - 1;
        async Task<string[]> CommandsAsync(params string[] arguments)
        {
            var (_, output, _) = await TryAsync(["restore", .. arguments, "--to", $"{last}"]);
            return [.. output.Split('\n').Where(line => line.StartsWith("# store", StringComparison.Ordinal))];
        }
        Assert.Equal(
            [
                $"# store restore /registry/roles/b/ --to {last} --only-deleted --raw",
                $"# store restore /registry/secrets/b/ --to {last} --only-deleted --raw",
            ],
            await CommandsAsync(RegistryPrefix, "--namespace", "b")
        );
        Assert.Equal(
            [$"# store restore '/registry/roles/b/$(i' --prefix --to {last} --only-deleted --raw"],
            await CommandsAsync(RegistryPrefix + "roles/b/$(i", "--prefix")
        );
    }

    Task<long> PutClaimAsync() =>
        PutAsync(
            "persistentvolumeclaims/shop/data",
            Object("v1", "PersistentVolumeClaim", (1, ShopMetadata("data")), (2, Message((3, "pv-1"))))
        );

    Task<long> PutVolumeAsync(string claim, string uid) =>
        PutAsync(
            "persistentvolumes/pv-1",
            Object(
                "v1",
                "PersistentVolume",
                (1, Message((1, "pv-1"))),
                (2, Message((4, Message((2, "shop"), (3, claim), (4, uid)))))
            )
        );

    Task<long> PutServiceAsync(string name, (int, object) extraMetadata, params (int, object)[] ports) =>
        PutAsync(
            "services/specs/shop/" + name,
            Object(
                "v1",
                "Service",
                (1, Message((1, name), (3, "shop"), extraMetadata)),
                (2, Message([.. ports, (3, "10.96.0.10"), (18, "10.96.0.10")]))
            )
        );

    static (int, object) Port(string protocol, long port, long nodePort) =>
        (1, Message((2, protocol), (3, port), (5, nodePort)));
}
