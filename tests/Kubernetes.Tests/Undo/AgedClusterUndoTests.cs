using Xunit;

namespace Kubernetes.Tests;

/// <summary>Restores what a deletion took with it, and objects whose encryption key has been rotated.</summary>
[Soak(Shard.KubernetesUndo)]
public sealed class AgedClusterUndoTests(UndoCluster cluster) : IClassFixture<UndoCluster>
{
    [Fact]
    public async Task The_API_server_decides_which_Secrets_it_can_decrypt()
    {
        const string Pins =
            "kubectl -n rotated get secrets -o go-template='{{range .items}}{{base64decode .data.pin}} {{end}}'";
        await cluster.RunAsync("kubectl delete namespace rotated");
        await cluster.UseKeysAsync("two");
        var plan = await cluster.RestoreAsync("-n rotated --dry-run");
        Assert.Equal(["create", "unrestorable"], [.. plan["secrets/rotated/a"], .. plan["secrets/rotated/b"]]);
        await cluster.CompactAsync();
        var retired = await cluster.RestoreAsync("-n rotated --yes", exitCode: 1);
        Assert.Equal(["create", "failed"], retired["secrets/rotated/b"]);
        await cluster.UntilAsync("kubectl get secrets -A");
        Assert.Equal("new ", await cluster.RunAsync(Pins));

        await cluster.UseKeysAsync("two", "one");
        await cluster.RestoreAsync("-n rotated --yes");
        Assert.Equal("new b c ", await cluster.RunAsync(Pins));
    }

    [Fact]
    public async Task The_command_in_the_summary_restores_a_CRD_with_its_objects_and_their_Secrets()
    {
        await cluster.RunAsync("kubectl create namespace mall; kubectl -n mall create secret generic revoked");
        await cluster.CreateCrdAsync("mall.example");
        await cluster.AwaitCollectorAsync("mall.example");
        foreach (var name in (string[])["a", "b"])
        {
            var offer = await cluster.CreateAsync(UndoManifests.Object("mall.example/v1", "Offer", "mall", name));
            await cluster.CreateAsync(UndoManifests.Object("v1", "Secret", "mall", name, offer));
        }
        await cluster.DeleteCrdAsync("mall.example", "-n mall secret/a secret/b");
        var summary = (await cluster.RunAsync("store history --summary --deleted")).Split('\n');
        var line = Array.FindIndex(summary, each =>
            each.Contains("offers.mall.example deleted: 6 deleted", StringComparison.Ordinal)
        );
        Assert.True(line >= 0, string.Join('\n', summary));
        var selection = summary[line + 1].Split("To undo: store restore ")[1];
        await cluster.RunAsync("kubectl -n mall delete secret revoked");

        Assert.Equal(
            ["skip"],
            (await cluster.RestoreAsync($"{selection} --no-dependents --dry-run"))["mall.example/offers/mall/a"]
        );
        Assert.Equal(3, (await cluster.RestoreAsync("-n mall --resource ofr.mall/a --dry-run")).Count);
        await cluster.CompactAsync();
        var statuses = await cluster.RestoreAsync($"{selection} --yes");

        Assert.Equal(["check", "restored"], statuses["secrets/mall/a"]);
        Assert.Equal(["check", "skipped"], statuses["secrets/mall/revoked"]);
        Assert.Equal(
            await cluster.RunAsync("kubectl -n mall get offers.mall.example -o jsonpath='{.items[*].metadata.uid}'"),
            await cluster.RunAsync(
                "kubectl -n mall get secrets -o jsonpath='{.items[*].metadata.ownerReferences[*].uid}'"
            )
        );
    }

    [Fact]
    public async Task An_object_that_outlived_an_encrypted_owner_is_adopted_by_it_again()
    {
        const string Owners = "kubectl -n kin get configmap child -o jsonpath='{.metadata.ownerReferences[*].name}'";
        await cluster.RunAsync("kubectl create namespace kin");
        var root = await cluster.CreateAsync(UndoManifests.Object("v1", "ConfigMap", "kin", "root"));
        var parent = await cluster.CreateAsync(UndoManifests.Object("v1", "Secret", "kin", "parent", root));
        var other = await cluster.CreateAsync(UndoManifests.Object("v1", "ConfigMap", "kin", "other"));
        await cluster.CreateAsync(UndoManifests.Object("v1", "ConfigMap", "kin", "child", parent, other));
        await cluster.RunAsync("kubectl -n kin delete configmap root");
        await cluster.UntilAsync($"[[ $({Owners}) == other ]]");
        await cluster.CompactAsync();

        await cluster.RestoreAsync("-n kin --resource cm/root --yes");

        Assert.Equal("parent other", await cluster.RunAsync(Owners));
    }

    [Theory]
    [InlineData("orphan", false)]
    [InlineData("orphan", true)]
    [InlineData("foreground", true)]
    public async Task The_restore_of_an_encrypted_owner_starts_before_its_dependents_were_affected(
        string cascade,
        bool isCompacted
    )
    {
        var space = $"{cascade}-{(isCompacted ? "old" : "recent")}";
        var kubectl = $"kubectl -n {space}";
        await cluster.RunAsync($"kubectl create namespace {space}");
        var parent = await cluster.CreateAsync(UndoManifests.Object("v1", "Secret", space, "parent"));
        await cluster.CreateAsync(UndoManifests.Object("v1", "ConfigMap", space, "child", parent));
        await cluster.RunAsync($"{kubectl} label secret parent edited=last");
        await cluster.RunAsync($"{kubectl} delete secret parent --cascade={cascade}");
        var marked = await cluster.BeforeRemovalAsync($"secrets/{space}/parent");
        if (isCompacted)
            await cluster.CompactAsync();
        var late = await cluster.TryAsync($"store restore -n {space} --resource secret/parent --at {marked} --yes");
        Assert.Contains("its deletion had already begun", late.Output, StringComparison.Ordinal);

        await cluster.RestoreAsync($"-n {space} --resource secret/parent --yes");

        Assert.Equal(
            await cluster.RunAsync($"{kubectl} get secret -l edited=last -o jsonpath='{{..uid}}{{..finalizers}}'"),
            await cluster.RunAsync($"{kubectl} get cm child -o jsonpath='{{.metadata.ownerReferences[*].uid}}'")
        );
    }

    [Fact]
    public async Task An_encrypted_owner_that_is_still_terminating_is_restored_with_its_dependents()
    {
        const string Kubectl = "kubectl -n stuck";
        await cluster.RunAsync("kubectl create namespace stuck");
        var parent = await cluster.CreateAsync(UndoManifests.Object("v1", "Secret", "stuck", "parent"));
        await cluster.CreateAsync(UndoManifests.Object("v1", "ConfigMap", "stuck", "child", parent));
        await cluster.RunAsync(
            $$$"""{{{Kubectl}}} patch secret parent -p '{"metadata":{"finalizers":["example.com/hold"]}}';"""
                + $" {Kubectl} delete secret parent --cascade=foreground --wait=false"
        );
        await cluster.UntilAsync(
            $"[[ $({Kubectl} get secret parent -o jsonpath='{{..finalizers}}') != *foreground* ]]"
        );

        var statuses = await cluster.RestoreAsync("-n stuck --resource secret/parent --timeout 1s --yes", exitCode: 1);

        Assert.Equal(["create", "failed"], statuses["secrets/stuck/parent"]);
        Assert.Equal("create", statuses["configmaps/stuck/child"].First());
        await cluster.RunAsync($$$"""{{{Kubectl}}} patch secret parent -p '{"metadata":{"finalizers":null}}'""");
        await cluster.RestoreAsync("-n stuck --resource secret/parent --yes");
        Assert.Equal(
            "parent",
            await cluster.RunAsync($"{Kubectl} get cm child -o jsonpath='{{.metadata.ownerReferences[*].name}}'")
        );
    }

    [Fact]
    public async Task An_encrypted_dependent_that_has_not_been_collected_yet_is_part_of_the_plan()
    {
        var owner = await cluster.CreateAsync(UndoManifests.Object("v1", "Namespace", null, "slow"));
        await cluster.CreateAsync(UndoManifests.Object("v1", "Secret", "default", "of-slow", owner));
        await cluster.RunAsync(
            """kubectl patch namespace slow -p '{"metadata":{"finalizers":["example.com/hold"]}}';"""
                + " kubectl delete namespace slow --wait=false"
        );

        var statuses = await cluster.RestoreAsync("--namespace slow --dry-run");

        Assert.Equal(["adopt"], statuses["secrets/default/of-slow"]);
        await cluster.RunAsync("""kubectl patch namespace slow -p '{"metadata":{"finalizers":null}}'""");
        await cluster.RunAsync("kubectl -n default wait --for=delete secret/of-slow --timeout=2m");
    }

    [Fact]
    public async Task An_encrypted_dependent_that_is_still_terminating_is_restored_after_a_compaction()
    {
        const string Kubectl = "kubectl -n held";
        await cluster.RunAsync("kubectl create namespace held");
        var parent = await cluster.CreateAsync(UndoManifests.Object("v1", "ConfigMap", "held", "parent"));
        await cluster.CreateAsync(UndoManifests.Object("v1", "Secret", "held", "child", parent));
        await cluster.RunAsync(
            $$$"""{{{Kubectl}}} patch secret child -p '{"metadata":{"finalizers":["example.com/hold"]}}';"""
                + $" {Kubectl} delete configmap parent"
        );
        await cluster.UntilAsync($"[[ $({Kubectl} get secret child -o jsonpath='{{..deletionTimestamp}}') ]]");
        await cluster.CompactAsync();

        var statuses = await cluster.RestoreAsync("-n held --resource cm/parent --timeout 1s --yes", exitCode: 1);

        Assert.Equal(["create", "failed"], statuses["secrets/held/child"]);
        await cluster.RunAsync($$$"""{{{Kubectl}}} patch secret child -p '{"metadata":{"finalizers":null}}'""");
        await cluster.RestoreAsync("-n held --resource cm/parent --yes");
        Assert.Equal(
            "parent",
            await cluster.RunAsync($"{Kubectl} get secret child -o jsonpath='{{.metadata.ownerReferences[*].name}}'")
        );
    }

    [Theory]
    [InlineData("owner")]
    [InlineData("dependent")]
    public async Task An_encrypted_object_that_disappears_during_planning_is_created(string name)
    {
        var kubectl = $"kubectl -n {name}";
        await cluster.RunAsync($"kubectl create namespace {name}");
        var owner = await cluster.CreateAsync(UndoManifests.Object("v1", "Secret", name, "owner"));
        await cluster.CreateAsync(UndoManifests.Object("v1", "Secret", name, "dependent", owner));
        await cluster.RunAsync(
            $$$"""{{{kubectl}}} patch secret owner -p '{"metadata":{"finalizers":["example.com/hold"]}}'"""
        );
        var before = await cluster.RevisionAsync();
        await cluster.RunAsync($"{kubectl} delete secret owner --wait=false");
        var release = $$$"""{{{kubectl}}} patch secret owner -p '{"metadata":{"finalizers":null}}'""";
        await using var relay = new ApiServerRelay(cluster, $"/api/v1/namespaces/{name}/secrets", () =>
            cluster.RunAsync(name == "owner" ? release : $"{kubectl} delete secret dependent")
        );

        var statuses = await cluster.RestoreAsync(
            $"-n {name} --resource secret/owner --at {before} --only-deleted --dry-run --kubeconfig {relay.Kubeconfig}"
        );

        Assert.True(relay.HasChanged);
        Assert.Equal(["create"], statuses[$"secrets/{name}/{name}"]);
    }

    [Fact]
    public async Task The_key_of_an_owner_that_exists_again_selects_its_missing_dependents()
    {
        await cluster.RunAsync("kubectl create namespace again");
        var parent = await cluster.CreateAsync(UndoManifests.Object("v1", "ConfigMap", "again", "parent"));
        await cluster.CreateAsync(UndoManifests.Object("v1", "ConfigMap", "again", "child", parent));
        var before = await cluster.RevisionAsync();
        await cluster.RunAsync("kubectl -n again delete configmap parent child --ignore-not-found");
        await cluster.RunAsync("kubectl -n again create configmap parent");

        var statuses = await cluster.RestoreAsync(
            $"{UndoCluster.Prefix}configmaps/again/parent --at {before} --only-deleted --yes"
        );

        Assert.Equal(["create", "restored"], statuses["configmaps/again/child"]);
    }

    [Fact]
    public async Task Names_resolve_as_in_kubectl_and_a_selector_must_match_something()
    {
        await cluster.RunAsync(
            "kubectl create namespace names; kubectl -n names create configmap kept;"
                + $" kubectl -n names create deployment web --image={cluster.Image} --replicas=0"
        );
        var before = await cluster.RevisionAsync();
        await cluster.RunAsync("kubectl -n names delete deployment web");

        foreach (
            var name in (string[])
                [
                    "deploy/web",
                    "Deployment.apps/web",
                    "deployments.v1.apps/web",
                    $"all --at {before}",
                    $"cm,deploy --at {before}",
                ]
        )
            Assert.Equal(
                ["create"],
                (await cluster.RestoreAsync($"-n names --resource {name} --dry-run"))["deployments/names/web"]
            );
        Assert.Empty(await cluster.RestoreAsync($"-n names --resource cm/kept --at {before} --yes"));
        foreach (
            var (selection, problem) in new[]
            {
                ("-n names --resource deplyo/web", "resource type 'deplyo'"),
                ("-n names --resource deploy/web --resource deploy/wbe", "no deployments.apps/wbe in namespace names"),
                ("-n nmaes", "no objects in namespace nmaes"),
            }
        )
        {
            var result = await cluster.TryAsync($"store restore {selection} --at {before} --yes");
            Assert.Equal((1, ""), (result.ExitCode, result.Output));
            Assert.Contains(problem, result.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task The_deletion_of_a_volume_or_PVC_that_is_in_use_is_canceled()
    {
        var before = await cluster.CreateVolumeAsync("default", "used");
        var uids = await UidsAsync();
        await cluster.RunAsync(
            "kubectl delete pv/used pvc/used --wait=false;"
                + """ kubectl patch pv used -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'"""
        );
        Assert.Contains(
            "persistentvolumes used is being deleted",
            await cluster.RunAsync("store history --summary --deleted"),
            StringComparison.Ordinal
        );

        Assert.Equal(
            ["cancel", "restored"],
            (await cluster.RestoreAsync("--resource pv/used --yes"))["persistentvolumes/used"]
        );
        await cluster.RestoreAsync($"-n default --resource pvc/used --at {before} --yes --as guest", exitCode: 1);
        await cluster.RestoreAsync($"-n default --resource pvc/used --at {before} --yes");

        var objects = await cluster.GetAsync("pv/used pvc/used");
        Assert.All(objects["items"]!.AsArray(), each => Assert.Null(each!["metadata"]!["deletionTimestamp"]));
        Assert.Equal("Retain", $"{objects["items"]![0]!["spec"]!["persistentVolumeReclaimPolicy"]}");
        Assert.Equal(uids, await UidsAsync());

        Task<string> UidsAsync() =>
            cluster.RunAsync("kubectl get pv/used pvc/used -o jsonpath='{.items[*].metadata.uid}'");
    }

    [Fact]
    public async Task A_volume_that_was_removed_by_force_is_bound_to_its_PVC_again()
    {
        await cluster.CreateVolumeAsync("default", "forced");
        await cluster.RunAsync(
            """kubectl delete pv forced --wait=false; kubectl patch pv forced -p '{"metadata":{"finalizers":null}}'"""
        );
        await cluster.UntilAsync("kubectl wait --for=jsonpath='{.status.phase}'=Lost pvc/forced");

        await cluster.RestoreAsync("--resource pv/forced --yes");

        await cluster.UntilAsync("kubectl wait --for=jsonpath='{.status.phase}'=Bound pv/forced pvc/forced");
    }

    [Fact]
    public async Task The_plan_warns_about_a_PVC_whose_volume_was_deleted_with_it()
    {
        await cluster.CreateVolumeAsync("default", "gone");
        await cluster.RunAsync(
            "kubectl delete pod gone --force; kubectl delete pvc gone; kubectl delete pv gone --wait=false"
        );

        var plan = await cluster.RunAsync("store restore -n default --resource pvc/gone --dry-run");

        Assert.Matches("Warning: .* get empty ones: .*gone", plan);
    }
}
