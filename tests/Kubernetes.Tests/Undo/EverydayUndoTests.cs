using System.Text.Json.Nodes;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Undoes accidents that involve Helm, a controller's reaction, or an earlier restore.</summary>
[Soak(Shard.KubernetesUndo)]
public sealed class EverydayUndoTests(UndoCluster cluster) : IClassFixture<UndoCluster>
{
    /// <summary>With a hook, Helm writes its record several times during the uninstall.</summary>
    const string Chart = """
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: prices}
        data: {apple: "{{ .Values.price }}"}
        ---
        apiVersion: rbac.authorization.k8s.io/v1
        kind: ClusterRole
        metadata: {name: "{{ .Release.Namespace }}"}
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: {name: hook, annotations: {helm.sh/hook: pre-delete} }
        """;

    [Theory]
    [InlineData("secret", false)]
    [InlineData("secret", true)]
    [InlineData("configmap", false)]
    public async Task An_uninstalled_release_is_deployed_again_with_its_cluster_role(string driver, bool isCompacted)
    {
        var space = $"{driver}-{(isCompacted ? "old" : "recent")}";
        var helm = $"HELM_DRIVER={driver} helm -n {space}";
        await UpgradeAsync(helm, price: 1);
        await UpgradeAsync(helm, price: 2);
        await cluster.RunAsync($"{helm} uninstall shop");
        if (isCompacted)
            await cluster.CompactAsync();

        var summary = await cluster.RunAsync($"store history -n {space} --deleted");
        await cluster.RestoreAsync($"{summary.Split("To undo: store restore ")[1].Split('\n')[0]} --yes");

        Assert.Equal(["superseded", "deployed"], await StatusesAsync(helm));
        await cluster.RunAsync($"kubectl get clusterrole {space}");
        await UpgradeAsync(helm, price: 3);
    }

    [Fact]
    public async Task Objects_that_were_written_between_deletions_return_as_they_were_deleted()
    {
        await cluster.RunAsync(
            """
            kubectl create namespace between
            for name in first edited; do kubectl -n between create configmap $name --from-literal=k=old; done
            kubectl -n between delete configmap first
            kubectl -n between patch configmap edited -p '{"data": {"k": "new"}}'
            kubectl -n between delete configmap edited
            kubectl -n between create configmap late --from-literal=k=late
            kubectl -n between delete configmap late
            """
        );

        foreach (var name in (string[])["edited", "late"])
            Assert.Empty(await cluster.RestoreAsync($"-n between --resource cm/first,cm/{name} --yes", exitCode: 1));
        var summary = await cluster.RunAsync("store history -n between --deleted");
        foreach (var command in summary.Split("To undo: store restore ").Skip(1))
            await cluster.RestoreAsync($"{command.Split('\n')[0]} --yes");

        Assert.Equal(
            "old new late",
            await cluster.RunAsync("kubectl -n between get cm first edited late -o jsonpath={.items[*].data.k}")
        );
    }

    /// <summary>Without --only-deleted, the plan keeps its revision, as it does in the console.</summary>
    [Fact]
    public async Task A_record_is_never_restored_in_the_middle_of_its_uninstall()
    {
        const string Helm = "helm -n marked";
        await UpgradeAsync(Helm, price: 1);
        await cluster.RunAsync($"{Helm} uninstall shop");
        var marked = await cluster.BeforeRemovalAsync("configmaps/marked/prices");
        await cluster.CompactAsync();

        await cluster.RestoreAsync($"-n marked --at {marked} --yes");

        Assert.Equal(["deployed"], await StatusesAsync(Helm));
    }

    [Fact]
    public async Task Undoing_an_upgrade_leaves_the_history_to_Helm()
    {
        const string Helm = "helm -n upgraded";
        await UpgradeAsync(Helm, price: 1);
        var before = await cluster.RevisionAsync();
        await UpgradeAsync(Helm, price: 2);

        var output = await cluster.RunAsync($"store restore -n upgraded --at {before} --yes");

        Assert.Equal(["superseded", "deployed"], await StatusesAsync(Helm));
        Assert.Contains("helm rollback shop 1 -n upgraded", output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_deletion_that_was_undone_is_not_mistaken_for_a_later_one()
    {
        const string Kubectl = "kubectl -n twice";
        await cluster.RunAsync($"kubectl create ns twice; {Kubectl} create cm a; kubectl delete ns twice");
        await cluster.RestoreAsync("-n twice --yes");
        Assert.Contains(
            "already been undone",
            await cluster.RunAsync("store restore -n twice"),
            StringComparison.Ordinal
        );
        await cluster.RunAsync($"{Kubectl} label cm a edited=last; {Kubectl} delete cm a");

        var stale = await cluster.TryAsync("store restore -n twice --yes");

        Assert.Equal((1, ""), (stale.ExitCode, stale.Output));
        await cluster.RestoreAsync($"-n twice {stale.Error.Split("later versions, use ")[1].Split('.')[0]} --yes");
        Assert.Equal("last", await cluster.RunAsync($"{Kubectl} get cm a -o jsonpath={{.metadata.labels.edited}}"));
    }

    [Fact]
    public async Task A_PVC_whose_name_was_taken_is_reported_with_the_steps_that_recover_its_volume()
    {
        const string Restore = "store restore -n default --resource pvc/taken";
        await cluster.CreateVolumeAsync("default", "taken");
        await cluster.RunAsync(
            """
            kubectl patch pv taken -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'
            kubectl delete pod taken --force; kubectl delete pvc taken
            kubectl wait --for=jsonpath='{.status.phase}'=Released pv/taken
            kubectl create -f -
            """,
            UndoManifests.VolumeInUse.Replace("NAME", "taken", StringComparison.Ordinal).Split("---")[1]
        );

        var displaced = await cluster.TryAsync($"{Restore} --yes");

        Assert.Equal(1, displaced.ExitCode);
        await cluster.RunAsync("kubectl delete pvc taken");
        Assert.Contains(
            "volume taken has the data",
            await cluster.RunAsync($"{Restore} --dry-run"),
            StringComparison.Ordinal
        );
        await cluster.RunAsync($"{Restore} {displaced.Output.Split("restore with ")[1].Split(')')[0]} --yes");
        await cluster.UntilAsync("kubectl wait --for=jsonpath='{.status.phase}'=Bound pv/taken pvc/taken");
    }

    /// <summary>A kubelet creates its CSINode only when it starts or a driver registers.</summary>
    [Fact]
    public async Task A_node_is_restored_with_its_CSINode()
    {
        var node = await cluster.CreateAsync(UndoManifests.Object("v1", "Node", space: null, "spare"));
        var drivers = UndoManifests.Object("storage.k8s.io/v1", "CSINode", space: null, "spare", node);
        await cluster.CreateAsync(drivers);
        await cluster.RunAsync("kubectl delete node spare; kubectl wait --for=delete csinode/spare");

        await cluster.RestoreAsync("--resource node/spare --yes");

        await cluster.RunAsync("kubectl get csinode spare; kubectl delete node spare");
    }

    Task<string> UpgradeAsync(string helm, int price)
    {
        var chart = Path.Combine(cluster.Store.DirectoryPath, "chart");
        return cluster.RunAsync(
            $"install -D /dev/stdin {chart}/templates/all.yaml;"
                + $" printf 'apiVersion: v2\\nname: shop\\nversion: 1.0.0' >{chart}/Chart.yaml;"
                + $" {helm} upgrade --install shop {chart} --create-namespace --set price={price}",
            Chart
        );
    }

    async Task<IEnumerable<string>> StatusesAsync(string helm) =>
        JsonNode
            .Parse(await cluster.RunAsync($"{helm} history shop -o json"))!
            .AsArray()
            .Select(revision => $"{revision!["status"]}");
}
