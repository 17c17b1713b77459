using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>
/// Tests how <c>store restore</c> handles objects that still exist, that controllers recreate, or that cannot be
/// restored unchanged.
/// </summary>
public sealed class ObjectSelectionTests : KubernetesStoreTestBase
{
    const string Controller = "'ownerReferences':[{'kind':'KIND','controller':true,'uid':'1'}]";

    [Fact]
    public async Task An_object_that_was_modified_later_is_flagged_before_it_is_reverted()
    {
        await PutAsync("configmaps/shop/prices", "ConfigMap", "", "'data':{'apple':'2'}");
        await PutAsync("configmaps/shop/same", "ConfigMap", "", "'status':{'seen':1}");
        var revision = await PutAsync("configmaps/shop/gone", "ConfigMap");
        await PutAsync("configmaps/shop/prices", "ConfigMap", "", "'data':{'apple':'3'}");
        await PutAsync("configmaps/shop/same", "ConfigMap", "", "'status':{'seen':2}");
        await DeleteAsync("configmaps/shop/gone");
        var all = await RunAsync("restore", RegistryPrefix, "--to", $"{revision}");
        Assert.Matches("---\n# .*modified.*\napiVersion: v1\n", all);
        Assert.Matches(@"# Modified objects.*: 1\. .*--only-deleted", all);
        Assert.Equal(["gone", "prices"], NamesIn(all));
        Assert.Equal(
            ["gone"],
            NamesIn(await RunAsync("restore", RegistryPrefix, "--to", $"{revision}", "--only-deleted"))
        );
    }

    /// <summary>
    /// Applying the manifest would not stop the deletion. kubectl would report "configured", but the PVC and its data
    /// would still be deleted when the pod stops.
    /// </summary>
    [Fact]
    public async Task A_terminating_PVC_is_flagged_with_a_command_that_preserves_its_data()
    {
        const string spec = "'spec':{'volumeName':'pv-1'}";
        var revision = await PutAsync("persistentvolumeclaims/shop/data", "PersistentVolumeClaim", "", spec);
        const string deleted = "'deletionTimestamp':'2026-11-27T20:34:00Z'";
        await PutAsync("persistentvolumeclaims/shop/data", "PersistentVolumeClaim", deleted, spec);
        var printed = await RunAsync("restore", RegistryPrefix, "--to", $"{revision}", "--only-deleted");
        Assert.Contains("# This object is terminating", printed, StringComparison.Ordinal);
        Assert.Contains(
            """# kubectl patch pv pv-1 -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'""",
            printed,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Objects_that_a_controller_recreates_are_omitted_by_default_unless_they_hold_data()
    {
        var owned = Controller.Replace("KIND", "Database", StringComparison.Ordinal);
        await PutAsync("secrets/shop/password", "Secret", owned);
        await PutAsync("persistentvolumeclaims/shop/data", "PersistentVolumeClaim", owned);
        var ownedByPod = Controller.Replace("KIND", "Pod", StringComparison.Ordinal);
        var revision = await PutAsync("persistentvolumeclaims/shop/scratch", "PersistentVolumeClaim", ownedByPod);
        await DeleteAllAsync();
        Task<string> PrintAsync(params string[] arguments) =>
            RunAsync(["restore", .. arguments, "--to", $"{revision}"]);
        Assert.Equal(["data"], NamesIn(await PrintAsync(RegistryPrefix)));
        Assert.Equal(["password", "data", "scratch"], NamesIn(await PrintAsync(RegistryPrefix, "--children")));
        Assert.Equal(["password"], NamesIn(await PrintAsync(RegistryPrefix + "secrets/shop/password")));
    }

    /// <summary>The CSI driver deleted the disk first and then the PersistentVolume.</summary>
    [Fact]
    public async Task A_volume_whose_disk_was_deleted_is_not_restored()
    {
        await PutAsync(
            "persistentvolumes/pv-1",
            "PersistentVolume",
            "'annotations':{'pv.kubernetes.io/provisioned-by':'disks.example'}",
            "'spec':{'persistentVolumeReclaimPolicy':'Delete'}"
        );
        var revision = await PutAsync(
            "persistentvolumeclaims/shop/data",
            "PersistentVolumeClaim",
            "",
            "'spec':{'volumeName':'pv-1'}"
        );
        await DeleteAllAsync();
        var printed = await RunAsync("restore", RegistryPrefix, "--to", $"{revision}", "--only-deleted");
        Assert.Equal(["data"], NamesIn(printed));
        Assert.Contains("without the data", printed, StringComparison.Ordinal);
        Assert.DoesNotContain("volumeName", printed, StringComparison.Ordinal);
    }

    /// <summary>
    /// Kubernetes assigns new UIDs, and it rejects or deletes objects that refer to the UID of another object.
    /// </summary>
    [Fact]
    public async Task Old_UIDs_are_removed_from_every_field_in_which_Kubernetes_stores_them()
    {
        const string labels = "'labels':{'app':'a','controller-uid':'1','batch.kubernetes.io/job-name':'once'}";
        await PutAsync(
            "jobs/shop/once",
            "Job",
            "",
            $"'spec':{{'selector':{{'matchLabels':{{'controller-uid':'1'}}}},'template':{{'metadata':{{{labels}}}}}}}"
        );
        await PutAsync("jobs/shop/ended", "Job", "", "'status':{'conditions':[{'type':'Complete','status':'True'}]}");
        var revision = await PutAsync(
            "secrets/shop/token",
            "Secret",
            "'annotations':{'kubernetes.io/service-account.name':'a','kubernetes.io/service-account.uid':'1'}",
            "'type':'kubernetes.io/service-account-token','data':{'token':'YQ=='}"
        );
        await DeleteAllAsync();
        var printed = await RunAsync("restore", RegistryPrefix, "--to", $"{revision}");
        Assert.Equal(["token", "once"], NamesIn(printed));
        foreach (var word in new[] { "uid", "selector", "job-name", "token:" })
            Assert.DoesNotContain(word, printed, StringComparison.Ordinal);
        Assert.Contains("app: a", printed, StringComparison.Ordinal);
        Assert.Matches(@"# Finished Jobs.*: 1\.\n", printed);
    }

    /// <summary>
    /// go-yaml, the parser that kubectl uses, rejects escaped surrogate pairs and everything that follows them.
    /// </summary>
    [Fact]
    public async Task An_emoji_and_a_large_object_can_be_applied()
    {
        var text = "a \U0001F525, and \\uD83D\\uDD25";
        var large = new string('x', 300_000);
        var revision = await PutAsync(
            "configmaps/shop/c",
            "ConfigMap",
            "",
            $"'data':{{'large':'{large}','text':{JsonValue.Create(text).ToJsonString()}}}"
        );
        await DeleteAllAsync();
        var printed = await RunAsync("restore", RegistryPrefix, "--to", $"{revision}");
        Assert.Contains(@"a \U0001F525, and \\uD83D\\uDD25", printed, StringComparison.Ordinal);
        Assert.Contains("kubectl apply --server-side --force-conflicts -f -", printed, StringComparison.Ordinal);
    }

    /// <summary>
    /// APIService keys have the same layout as the keys of custom resources, but the kind is built into Kubernetes.
    /// </summary>
    [Fact]
    public async Task An_APIService_does_not_require_a_CRD()
    {
        const string key = "apiregistration.k8s.io/apiservices/v1.metrics";
        var revision = await PutAsync(key, "APIService", "", "'spec':{}", "apiregistration.k8s.io/v1");
        await DeleteAllAsync();
        Assert.Equal(["v1.metrics"], NamesIn(await RunAsync("restore", RegistryPrefix, "--to", $"{revision}")));
    }

    [Fact]
    public async Task A_prerelease_version_is_kept_only_while_it_is_served()
    {
        const string written = "'managedFields':[{'apiVersion':'storage.k8s.io/v1'}]";
        await PutAsync("servicecidrs/a", "ServiceCIDR", "", "'spec':{'cidrs':[]}", "networking.k8s.io/v1beta1");
        await PutAsync("volumeattributesclasses/b", "VolumeAttributesClass", "", "", "storage.k8s.io/v1beta1");
        var revision = await PutAsync("csidrivers/c", "CSIDriver", written, "", "storage.k8s.io/v1beta1");
        await DeleteAllAsync();
        await PutAsync("apiregistration.k8s.io/apiservices/v1beta1.storage.k8s.io", "APIService");
        Assert.Equal(
            ["storage.k8s.io/v1", "networking.k8s.io/v1", "storage.k8s.io/v1beta1"],
            VersionsIn(await RunAsync("restore", RegistryPrefix, "--to", $"{revision}"))
        );
    }

    [Fact]
    public async Task An_object_whose_schema_changed_is_omitted_with_the_command_that_restores_it()
    {
        const string backend = "'spec':{'rules':[{'http':{'paths':[{'backend':{'serviceName':'web'}}]}}]}";
        await PutAsync(
            "poddisruptionbudgets/shop/b",
            "PodDisruptionBudget",
            "",
            "'spec':{'selector':{}}",
            "policy/v1beta1"
        );
        var revision = await PutAsync("ingress/shop/web", "Ingress", "", backend, "networking.k8s.io/v1beta1");
        await DeleteAllAsync();
        var printed = await RunAsync("restore", RegistryPrefix, "--to", $"{revision}");
        Assert.Empty(NamesIn(printed));
        foreach (var key in new[] { "ingress/shop/web", "poddisruptionbudgets/shop/b" })
            Assert.Contains(
                $"# store restore /registry/{key} --to {revision} --raw\n",
                printed,
                StringComparison.Ordinal
            );
    }

    [Theory]
    [InlineData("None", "example.com/v2")]
    [InlineData("Webhook", null)]
    public async Task A_custom_resource_of_an_unserved_version_follows_its_conversion_strategy(
        string strategy,
        string? expected
    )
    {
        var revision = await PutAsync("example.com/things/shop/t", "Thing", "", "", "example.com/v1");
        await DeleteAllAsync();
        await PutAsync(
            "apiextensions.k8s.io/customresourcedefinitions/things.example.com",
            "CustomResourceDefinition",
            "",
            $"'spec':{{'conversion':{{'strategy':'{strategy}'}},"
                + "'versions':[{'name':'v1','served':false},{'name':'v2','served':true,'storage':true}]}",
            "apiextensions.k8s.io/v1beta1"
        );
        Assert.Equal(
            expected,
            VersionsIn(await RunAsync("restore", RegistryPrefix, "--to", $"{revision}")).SingleOrDefault()
        );
    }

    static IEnumerable<string> VersionsIn(string printed) =>
        printed
            .Split('\n')
            .Where(line => line.StartsWith("apiVersion: ", StringComparison.Ordinal))
            .Select(line => line["apiVersion: ".Length..]);

    static IEnumerable<string> NamesIn(string printed) =>
        printed
            .Split('\n')
            .Where(line => line.StartsWith("  name: ", StringComparison.Ordinal))
            .Select(line => line["  name: ".Length..]);

    /// <summary>
    /// Writes an object as JSON, which the store can decode for any kind. The arguments use single quotes in place of
    /// double quotes.
    /// </summary>
    /// <returns>The revision of the write.</returns>
    async Task<long> PutAsync(string key, string kind, string metadata = "", string body = "", string version = "v1")
    {
        var name = key[(key.LastIndexOf('/') + 1)..];
        var namespaceField = key.Contains("/shop/", StringComparison.Ordinal) ? ",'namespace':'shop'" : "";
        var metadataFields = (metadata.Length > 0 ? "," : "") + metadata;
        var rest = (body.Length > 0 ? "," : "") + body;
        var text =
            $"{{'apiVersion':'{version}','kind':'{kind}',"
            + $"'metadata':{{'name':'{name}'{namespaceField}{metadataFields}}}{rest}}}";
        return await PutAsync(key, ByteString.CopyFromUtf8(text.Replace('\'', '"')));
    }

    async Task DeleteAsync(string key) =>
        await new KV.KVClient(Channel).DeleteRangeAsync(
            new() { Key = ByteString.CopyFromUtf8(RegistryPrefix + key) },
            cancellationToken: Token
        );
}
