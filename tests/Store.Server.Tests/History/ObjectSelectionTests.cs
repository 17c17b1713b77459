using System.Text.Json.Nodes;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Server.Tests;

/// <summary>What `store restore` makes of objects that are still there, that others make anew, or that cannot come back
/// as they were.</summary>
public sealed class ObjectSelectionTests : KubernetesObjects
{
    const string Controller = "'ownerReferences':[{'kind':'KIND','controller':true,'uid':'1'}]";

    [Fact]
    public async Task A_colleagues_work_is_named_before_it_is_set_back()
    {
        await PutAsync("configmaps/shop/prices", "ConfigMap", "", "'data':{'apple':'2'}");
        await PutAsync("configmaps/shop/same", "ConfigMap", "", "'status':{'seen':1}");
        var then = await PutAsync("configmaps/shop/gone", "ConfigMap");
        await PutAsync("configmaps/shop/prices", "ConfigMap", "", "'data':{'apple':'3'}");
        await PutAsync("configmaps/shop/same", "ConfigMap", "", "'status':{'seen':2}");
        await DeleteAsync("configmaps/shop/gone");
        var all = await RunAsync("restore", Folder, "--to", $"{then}");
        Assert.Contains(
            "---\n# It is there, and was changed since. This sets it back.\napiVersion: v1\n",
            all,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "# Changed since, and set back by this: 1. --only-deleted leaves those as they are.\n",
            all,
            StringComparison.Ordinal
        );
        Assert.Equal(["gone", "prices"], NamesIn(all));
        Assert.Equal(["gone"], NamesIn(await RunAsync("restore", Folder, "--to", $"{then}", "--only-deleted")));
    }

    /// <summary>kubectl would say "configured", and the claim would go with its data when its pod ends.</summary>
    [Fact]
    public async Task A_claim_that_is_being_deleted_is_not_put_back_yet_and_its_data_can_be_kept()
    {
        const string spec = "'spec':{'volumeName':'pv-1'}";
        var then = await PutAsync("persistentvolumeclaims/shop/data", "PersistentVolumeClaim", "", spec);
        const string deleted = "'deletionTimestamp':'2026-11-27T20:34:00Z'";
        await PutAsync("persistentvolumeclaims/shop/data", "PersistentVolumeClaim", deleted, spec);
        var printed = await RunAsync("restore", Folder, "--to", $"{then}", "--only-deleted");
        Assert.Contains("Apply this again once it is gone.\n", printed, StringComparison.Ordinal);
        Assert.Contains(
            """# kubectl patch pv pv-1 -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'""",
            printed,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task What_a_controller_makes_anew_is_left_out_unless_asked_for_and_data_never_is()
    {
        var owned = Controller.Replace("KIND", "Database", StringComparison.Ordinal);
        await PutAsync("secrets/shop/password", "Secret", owned);
        await PutAsync("persistentvolumeclaims/shop/data", "PersistentVolumeClaim", owned);
        var ofPod = Controller.Replace("KIND", "Pod", StringComparison.Ordinal);
        var then = await PutAsync("persistentvolumeclaims/shop/scratch", "PersistentVolumeClaim", ofPod);
        await DeleteAllAsync();
        Task<string> PrintAsync(params string[] more) => RunAsync(["restore", .. more, "--to", $"{then}"]);
        Assert.Equal(["data"], NamesIn(await PrintAsync(Folder)));
        Assert.Equal(["password", "data", "scratch"], NamesIn(await PrintAsync(Folder, "--children")));
        Assert.Equal(["password"], NamesIn(await PrintAsync(Folder + "secrets/shop/password")));
    }

    /// <summary>Its driver has deleted the disk first, and then the volume.</summary>
    [Fact]
    public async Task A_volume_whose_disk_went_with_it_does_not_come_back()
    {
        await PutAsync(
            "persistentvolumes/pv-1",
            "PersistentVolume",
            "'annotations':{'pv.kubernetes.io/provisioned-by':'disks.example'}",
            "'spec':{'persistentVolumeReclaimPolicy':'Delete'}"
        );
        var then = await PutAsync(
            "persistentvolumeclaims/shop/data",
            "PersistentVolumeClaim",
            "",
            "'spec':{'volumeName':'pv-1'}"
        );
        await DeleteAllAsync();
        var printed = await RunAsync("restore", Folder, "--to", $"{then}", "--only-deleted");
        Assert.Equal(["data"], NamesIn(printed));
        Assert.Contains("this claim gets a new one, without the data", printed, StringComparison.Ordinal);
        Assert.DoesNotContain("volumeName", printed, StringComparison.Ordinal);
    }

    /// <summary>Kubernetes gives them anew, and refuses or deletes what has those of another object.</summary>
    [Fact]
    public async Task Uids_of_then_are_left_out_wherever_Kubernetes_has_put_them()
    {
        const string labels = "'labels':{'app':'a','controller-uid':'1','batch.kubernetes.io/job-name':'once'}";
        await PutAsync(
            "jobs/shop/once",
            "Job",
            "",
            $"'spec':{{'selector':{{'matchLabels':{{'controller-uid':'1'}}}},'template':{{'metadata':{{{labels}}}}}}}"
        );
        await PutAsync("jobs/shop/ended", "Job", "", "'status':{'conditions':[{'type':'Complete','status':'True'}]}");
        var then = await PutAsync(
            "secrets/shop/token",
            "Secret",
            "'annotations':{'kubernetes.io/service-account.name':'a','kubernetes.io/service-account.uid':'1'}",
            "'type':'kubernetes.io/service-account-token','data':{'token':'YQ=='}"
        );
        await DeleteAllAsync();
        var printed = await RunAsync("restore", Folder, "--to", $"{then}");
        Assert.Equal(["token", "once"], NamesIn(printed));
        foreach (var word in new[] { "uid", "selector", "job-name", "token:" })
            Assert.DoesNotContain(word, printed, StringComparison.Ordinal);
        Assert.Contains("app: a", printed, StringComparison.Ordinal);
        Assert.Contains(
            "# Jobs left out, since they had ended and would run again: 1.\n",
            printed,
            StringComparison.Ordinal
        );
    }

    /// <summary>go-yaml, which kubectl reads with, refuses pairs of escapes, and all that follows them.</summary>
    [Fact]
    public async Task An_emoji_and_a_large_object_can_be_applied()
    {
        var text = "a \U0001F525, and \\uD83D\\uDD25";
        var large = new string('x', 300_000);
        var then = await PutAsync(
            "configmaps/shop/c",
            "ConfigMap",
            "",
            $"'data':{{'large':'{large}','text':{JsonValue.Create(text).ToJsonString()}}}"
        );
        await DeleteAllAsync();
        var printed = await RunAsync("restore", Folder, "--to", $"{then}");
        Assert.Contains(@"a \U0001F525, and \\uD83D\\uDD25", printed, StringComparison.Ordinal);
        Assert.Contains("kubectl apply --server-side --force-conflicts -f -", printed, StringComparison.Ordinal);
    }

    /// <summary>They stand where custom resources do, and Kubernetes defines them itself.</summary>
    [Fact]
    public async Task An_APIService_needs_no_definition()
    {
        const string key = "apiregistration.k8s.io/apiservices/v1.metrics";
        var then = await PutAsync(key, "APIService", "", "'spec':{}", "apiregistration.k8s.io/v1");
        await DeleteAllAsync();
        Assert.Equal(["v1.metrics"], NamesIn(await RunAsync("restore", Folder, "--to", $"{then}")));
    }

    [Fact]
    public async Task A_prerelease_version_is_kept_only_while_it_is_served()
    {
        const string written = "'managedFields':[{'apiVersion':'storage.k8s.io/v1'}]";
        await PutAsync("servicecidrs/a", "ServiceCIDR", "", "'spec':{'cidrs':[]}", "networking.k8s.io/v1beta1");
        await PutAsync("volumeattributesclasses/b", "VolumeAttributesClass", "", "", "storage.k8s.io/v1beta1");
        var then = await PutAsync("csidrivers/c", "CSIDriver", written, "", "storage.k8s.io/v1beta1");
        await DeleteAllAsync();
        await PutAsync("apiregistration.k8s.io/apiservices/v1beta1.storage.k8s.io", "APIService");
        Assert.Equal(
            ["storage.k8s.io/v1", "networking.k8s.io/v1", "storage.k8s.io/v1beta1"],
            VersionsIn(await RunAsync("restore", Folder, "--to", $"{then}"))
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
        var then = await PutAsync("ingress/shop/web", "Ingress", "", backend, "networking.k8s.io/v1beta1");
        await DeleteAllAsync();
        var printed = await RunAsync("restore", Folder, "--to", $"{then}");
        Assert.Empty(NamesIn(printed));
        foreach (var key in new[] { "ingress/shop/web", "poddisruptionbudgets/shop/b" })
            Assert.Contains($"# store restore /registry/{key} --to {then} --raw\n", printed, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("None", "example.com/v2")]
    [InlineData("Webhook", null)]
    public async Task A_custom_resource_of_an_unserved_version_follows_its_conversion_strategy(
        string strategy,
        string? expected
    )
    {
        var then = await PutAsync("example.com/things/shop/t", "Thing", "", "", "example.com/v1");
        await DeleteAllAsync();
        await PutAsync(
            "apiextensions.k8s.io/customresourcedefinitions/things.example.com",
            "CustomResourceDefinition",
            "",
            $"'spec':{{'conversion':{{'strategy':'{strategy}'}},"
                + "'versions':[{'name':'v1','served':false},{'name':'v2','served':true,'storage':true}]}",
            "apiextensions.k8s.io/v1beta1"
        );
        Assert.Equal(expected, VersionsIn(await RunAsync("restore", Folder, "--to", $"{then}")).SingleOrDefault());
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

    /// <summary>As JSON, which the store reads for any kind. The arguments have ' instead of ".</summary>
    /// <returns>Its revision.</returns>
    async Task<long> PutAsync(string key, string kind, string metadata = "", string more = "", string version = "v1")
    {
        var name = key[(key.LastIndexOf('/') + 1)..];
        var ofNamespace = key.Contains("/shop/", StringComparison.Ordinal) ? ",'namespace':'shop'" : "";
        var ofIt = (metadata.Length > 0 ? "," : "") + metadata;
        var rest = (more.Length > 0 ? "," : "") + more;
        var text =
            $"{{'apiVersion':'{version}','kind':'{kind}','metadata':{{'name':'{name}'{ofNamespace}{ofIt}}}{rest}}}";
        return await PutAsync(key, ByteString.CopyFromUtf8(text.Replace('\'', '"')));
    }

    async Task DeleteAsync(string key) =>
        await new KV.KVClient(Channel).DeleteRangeAsync(
            new() { Key = ByteString.CopyFromUtf8(Folder + key) },
            cancellationToken: Token
        );
}
