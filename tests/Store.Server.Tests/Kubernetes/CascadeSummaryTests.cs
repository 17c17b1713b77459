using Store.Cli.Suggestions;
using Store.Client;
using Store.History.Activity;
using Store.Protocol.History;
using Store.State.History;
using Xunit;
using static Store.Server.Tests.StoredObjects;

namespace Store.Server.Tests;

/// <summary>Tests that a deletion is listed as one group with its consequences.</summary>
[Tier2]
public sealed class CascadeSummaryTests(ConsoleMember member) : IClassFixture<ConsoleMember>
{
    const string Crd = "/a/apiextensions.k8s.io/customresourcedefinitions/things.example.com",
        ApiService = "/a/apiregistration.k8s.io/apiservices/v1.example.com",
        Encrypted = "k8s:enc:aesgcm:v1:one:...";

    [Fact]
    [Soak(Shard.History)]
    public async Task A_CRD_includes_its_objects_and_their_dependents_in_all_namespaces()
    {
        var client = await member.Cluster.CreateTenantAsync("definition");
        await client.PutAsync(Crd, Stored("apiextensions.k8s.io/v1", 1));
        await client.PutAsync("/a/example.com/things/x/a", Stored("example.com/v1", 2));
        await client.PutAsync("/a/example.com/things/y/a", Stored("example.com/v1", 3));
        await client.PutAsync("/a/configmaps/x/a", Stored("v1", 4, owner: 2));
        await client.PutAsync("/a/configmaps/x/unrelated", Stored("v1", 5));
        await client.PutAsync(ApiService, Stored("apiregistration.k8s.io/v1", 6));
        await client.PutAsync("/a/clusterroles/other", Stored("rbac.authorization.k8s.io/v1", 7));
        var before = await client.PutAsync("/a/secrets/y/a", Encrypted);
        await client.PutAsync(Crd, Stored("apiextensions.k8s.io/v1", 1, isTerminating: true));
        await client.RemoveAsync("/a/example.com/", isPrefix: true);
        await client.RemoveAsync(Crd);
        await client.RemoveAsync("/a/clusterroles/other");
        await client.RemoveAsync(ApiService);
        await client.RemoveAsync("/a/configmaps/", isPrefix: true);
        // The garbage collector is late. The times of revisions follow the monotonic clock, which cannot be set.
        await Task.Delay(TimeSpan.FromMilliseconds(ActivityPage.GapMs + 2_000), Token);
        await client.RemoveAsync("/a/secrets/y/a");

        var groups = await GroupsAsync(client, deletionsOnly: true);

        Assert.Equal([": 6 by things.example.com", "x: 1 by unrelated", ": 1 by other"], groups.Select(Describe));
        Assert.Equal(before, groups[0].RestoreRevision);
        Assert.Equal("Secret", groups[0].Resources.Single(each => each.Resource == "secrets").Kind);
    }

    [Fact]
    public async Task A_foreground_deletion_starts_at_its_request_and_includes_pods()
    {
        var client = await member.Cluster.CreateTenantAsync("foreground");
        await client.PutAsync("/a/clusterroles/root", Stored("rbac.authorization.k8s.io/v1", 1));
        await client.PutAsync("/a/replicasets/x/web", Stored("apps/v1", 2, owner: 1));
        var before = await client.PutAsync("/a/pods/x/web", Stored("v1", 3, owner: 2));
        await client.PutAsync("/a/clusterroles/root", Stored("rbac.authorization.k8s.io/v1", 1, isTerminating: true));
        await client.PutAsync("/a/pods/x/web", Stored("v1", 3, owner: 2, isTerminating: true));
        await client.RemoveAsync("/a/pods/x/web");
        await client.RemoveAsync("/a/replicasets/x/web");

        var terminating = Assert.Single(await GroupsAsync(client, since: before));
        await client.RemoveAsync("/a/clusterroles/root");
        var deleted = Assert.Single(await GroupsAsync(client, since: before));

        Assert.Equal(
            (": 3 by root", before, true),
            (Describe(terminating), terminating.RestoreRevision, terminating.Terminating)
        );
        Assert.Equal((": 3 by root", before, false), (Describe(deleted), deleted.RestoreRevision, deleted.Terminating));
    }

    [Fact]
    [Soak(Shard.History)]
    public async Task The_undo_of_too_many_cluster_scoped_causes_to_name_selects_their_types()
    {
        var client = await member.Cluster.CreateTenantAsync("many");
        for (var i = 1; i <= 101; i++)
            await client.PutAsync($"/a/clusterroles/r{i}", Stored("rbac.authorization.k8s.io/v1", i));
        await client.PutAsync("/a/configmaps/x/dependent", Stored("v1", 200, owner: 1));
        await client.PutAsync("/a/configmaps/x/unrelated", Stored("v1", 201));
        await client.RemoveAsync("/a/", isPrefix: true);

        var group = Assert.Single(await GroupsAsync(client, deletionsOnly: true), each => each.Namespace == "");
        var selection = UndoSelection.Undoing(group, KeySelection.OfPrefix(group.Prefix));

        Assert.Equal(["clusterroles.rbac.authorization.k8s.io"], selection?.Resources);
        Assert.Equal(group.LastRevision, selection?.Until);
        // A member of version 0.1.0 does not report the types.
        group.CauseResources.Clear();
        Assert.Null(UndoSelection.Undoing(group, KeySelection.OfPrefix(group.Prefix)));
    }

    [Fact]
    public async Task Owners_in_other_namespaces_and_cycles_do_not_link_deletions()
    {
        var client = await member.Cluster.CreateTenantAsync("forged");
        await client.PutAsync("/a/configmaps/x/a", Stored("v1", 1, owner: 2));
        await client.PutAsync("/a/configmaps/x/b", Stored("v1", 2, owner: 1));
        await client.PutAsync("/a/configmaps/y/c", Stored("v1", 3, owner: 1));
        foreach (var key in (string[])["x/a", "x/b", "y/c"])
            await client.RemoveAsync("/a/configmaps/" + key);

        Assert.Equal(["y: 1 by c", "x: 2 by a"], (await GroupsAsync(client, deletionsOnly: true)).Select(Describe));
    }

    [Fact]
    public async Task Routine_deletions_and_internal_keys_are_not_shown_as_losses()
    {
        const string Record = $"/a/{InternalKeys.UndoRecords}secrets%2Fx%2Fa";
        var client = await member.Cluster.CreateTenantAsync("routine");
        await client.PutAsync("/a/pods/x/web", Stored("v1", 1));
        var before = await client.RemoveAsync("/a/pods/x/web");
        await client.PutAsync(InternalKeys.Kubeadm + "nodes/cp1", "{}");
        await client.PutManyAsync(["/a/secrets/x/a", Record], Encrypted);
        await client.RemoveAsync("/", isPrefix: true);

        Assert.Empty(await GroupsAsync(client, since: before));
        var timeline = client.History.Timeline(
            new() { Key = Bytes("/"), RangeEnd = EndOf("/") },
            cancellationToken: Token
        );
        var buckets = (await timeline.MergedAsync()).Buckets;
        Assert.Equal((2, 0), (buckets.Sum(each => each.Writes), buckets.Sum(each => each.Deletions)));
    }

    [Fact]
    public async Task A_deletion_that_a_restore_would_omit_is_not_offered_for_one()
    {
        var client = await member.Cluster.CreateTenantAsync("detached");
        await client.PutAsync("/a/volumeattachments/csi-1", Stored("storage.k8s.io/v1", 1));
        await client.RemoveAsync("/a/volumeattachments/csi-1");

        Assert.Empty(await GroupsAsync(client, deletionsOnly: true));
    }

    [Fact]
    public async Task A_restored_owner_is_offered_again_only_for_the_dependents_that_never_came_back()
    {
        const string Owner = "/a/clusterroles/root",
            Record = $"/a/{InternalKeys.UndoRecords}configmaps%2Fx%2Fundecrypted";
        var client = await member.Cluster.CreateTenantAsync("undone");
        await client.PutAsync(Owner, Stored("rbac.authorization.k8s.io/v1", 1));
        await client.PutAsync("/a/configmaps/x/again", Stored("v1", 2, owner: 1));
        await client.PutAsync("/a/configmaps/x/undecrypted", Stored("v1", 3, owner: 1));
        await client.RemoveAsync(Owner);
        await client.RemoveAsync("/a/configmaps/", isPrefix: true);
        await client.PutManyAsync(["/a/configmaps/x/undecrypted", Record], Stored("v1", 3, owner: 1));
        await client.RemoveAsync("/", isPrefix: true);
        await client.PutAsync(Owner, Stored("rbac.authorization.k8s.io/v1", 4));
        await client.PutAsync("/a/configmaps/x/again", Stored("v1", 5, owner: 4));
        await client.RemoveAsync("/a/configmaps/x/again");

        var groups = await GroupsAsync(client, deletionsOnly: true);

        Assert.Equal(
            [("x: 1 by again", 1), (": 3 by root", 1L)],
            groups.Select(each => (Describe(each), each.Restorable))
        );
    }

    static CancellationToken Token => TestContext.Current.CancellationToken;

    static string Describe(ChangeGroup group) =>
        $"{group.Namespace}: {group.Counts.Deleted} by {string.Join(',', group.Causes.Select(cause => cause.Name))}";

    static string Stored(string apiVersion, int uid, int owner = 0, bool isTerminating = false) =>
        Json(
            apiVersion,
            "Thing",
            $$"""
            "metadata": {
              "uid": "{{uid:D32}}",
              "deletionTimestamp": {{(isTerminating ? "\"2026-12-01T00:00:00Z\"" : "null")}},
              "ownerReferences": [{{(owner == 0 ? "" : $$"""{"uid": "{{owner:D32}}"}""")}}]
            }
            """
        );

    static async Task<IList<ChangeGroup>> GroupsAsync(UserClient client, bool deletionsOnly = false, long since = 0)
    {
        var request = new ActivityRequest
        {
            Key = Bytes("/"),
            RangeEnd = EndOf("/"),
            DeletionsOnly = deletionsOnly,
            Since = since > 0 ? new() { Revision = since } : null,
        };
        return (await client.History.Activity(request, cancellationToken: Token).MergedAsync()).Groups;
    }
}
