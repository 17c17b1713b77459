using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.History;
using Store.Protocol.Replication;
using Xunit;
using static Store.Server.Tests.StoredObjects;
using GroupType = Store.Protocol.History.ChangeGroup.Types.Type;
using PeriodKind = Store.Protocol.History.Period.Types.Kind;

namespace Store.Server.Tests;

/// <summary>Tests that the member's history, the backups and their gaps form one list of changes.</summary>
[Tier2]
public sealed class CoverageTests
{
    static readonly string ConfigMap = Json("v1", "ConfigMap"),
        Namespace = Json("v1", "Namespace"),
        Terminating = Json("v1", "Namespace", """ "metadata":{"deletionTimestamp":"2026-12-01T00:00:00Z"} """);

    static readonly ByteString All = ByteString.CopyFrom(0);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_backups_list_the_same_groups_as_the_history_did_and_only_to_users_with_the_role()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token);
        var (member, root) = (cluster.Members[0], cluster.Root);
        var password = Path.Combine(member.DirectoryPath, "password");
        await File.WriteAllTextAsync(password, TenantCluster.PasswordOf("root"), Token);
        await using var agent = new BackupAgent(
            member,
            null,
            "--user=root",
            $"--password-file={password}",
            "--incremental-interval=1s"
        );
        await root.PutAsync("before the tenant");
        var tenant = await cluster.CreateTenantAsync("shop");
        await tenant.PutAsync("/a/namespaces/shop", Namespace);
        foreach (var name in new[] { "shop/a", "shop/b", "blog/c" })
            await tenant.PutAsync($"/a/configmaps/{name}", ConfigMap);
        await tenant.PutManyAsync(["/plain/1", "/plain/2"], "value");
        await tenant.PutAsync("/a/namespaces/shop", Terminating);
        await tenant.RemoveAsync("/a/configmaps/shop/", isPrefix: true);
        await tenant.RemoveAsync("/a/namespaces/shop");
        await tenant.RemoveAsync("/a/configmaps/blog/c");
        await tenant.RemoveAsync("/plain/", isPrefix: true);
        var last = await tenant.PutAsync("/plain/1");
        await agent.WaitUntilBackedUpAsync(last);
        var expected = await ActivityAsync(tenant.History, new());
        Assert.Equal([PeriodKind.History], expected.Coverage.Periods.Select(period => period.Kind));

        await new ReplicationService.ReplicationServiceClient(root.Invoker).EraseHistoryAsync(
            new(),
            cancellationToken: Token
        );

        var denied = await ActivityAsync(tenant.History, new());
        Assert.Equal((0, 0), (denied.Groups.Count, denied.Coverage.BackupRevision));
        Assert.Contains("store:history", denied.Coverage.Periods[0].Explanation, StringComparison.Ordinal);
        var rejection = await Assert.ThrowsAsync<RpcException>(() =>
            ActivityAsync(tenant.History, new() { FromBackups = true })
        );
        Assert.Equal(StatusCode.PermissionDenied, rejection.StatusCode);

        await root.Auth.UserGrantRoleAsync(new() { User = "shop", Role = "store:history" }, cancellationToken: Token);
        List<ChangeGroup> listed = [];
        for (var next = (await ActivityAsync(tenant.History, new())).Coverage.BackupRevision; next > 0; )
        {
            var page = await ActivityAsync(
                tenant.History,
                new()
                {
                    FromBackups = true,
                    UntilRevision = next,
                    Limit = listed.Count == 0 ? 1 : 0,
                }
            );
            listed.AddRange(page.Groups);
            next = page.NextRevision;
        }
        Assert.Equal(expected.Groups.Where(IsDeletion).Select(Undated), listed.Where(IsDeletion).Select(Undated));
        Assert.Equal(3, listed.Count(IsDeletion));
        var summary = await Commands.RunAsync(
            Binaries.Store,
            ["history", "/plain/", "--summary", .. tenant.Flags],
            "",
            Token
        );
        Assert.Contains("/plain/: 2 deleted", summary.Output, StringComparison.Ordinal);

        static bool IsDeletion(ChangeGroup group) => group.Type != GroupType.Writes;

        static ChangeGroup Undated(ChangeGroup group) => new(group) { FirstTimeMs = 0, LastTimeMs = 0 };
    }

    [Fact]
    public async Task A_shadow_invents_no_times_and_reports_its_lag_its_gap_and_the_deletion_in_it()
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        await shadow.PutAsync("/registry/namespaces/shop", Namespace);
        await shadow.PutAsync("/registry/configmaps/shop/a", ConfigMap);
        await shadow.PutAsync("/registry/plain-1");
        await shadow.PutAsync("/registry/plain-2");
        await shadow.StartAsync();
        var history = new HistoryService.HistoryServiceClient(shadow.Member.Channel);
        await RequireNoTimesAsync(history);

        await using var agent = new BackupAgent(shadow.Member, null, "--incremental-interval=1s");
        var before = await shadow.PutAsync("before the gap");
        await agent.WaitUntilBackedUpAsync(before);
        shadow.Partition();
        await shadow.UntilProblemAsync(ProblemReason.SourceUnreachable);
        Assert.Matches(
            "may lack what was written to etcd since .*It cannot reach etcd",
            (await shadow.RunAsync("history --summary")).Error
        );
        var etcd = new KV.KVClient(shadow.Etcd[0].Channel);
        await etcd.DeleteRangeAsync(
            new() { Key = Bytes("/registry/"), RangeEnd = EndOf("/registry/") },
            cancellationToken: Token
        );
        var compacted = await shadow.PutAsync("in the gap");
        await shadow.CompactAsync(compacted);
        await shadow.PutAsync("copied");
        shadow.Heal();
        await shadow.UntilCurrentAsync();

        var coverage = (await RequireNoTimesAsync(history)).Coverage;
        var gap = coverage.Periods.Single(period => period.Kind == PeriodKind.Gap);
        Assert.Equal((true, before + 1, compacted), (coverage.FollowsGap, gap.FirstRevision, gap.LastRevision));
        var page = await ActivityAsync(history, new() { FromBackups = true, DeletionsOnly = true });
        Assert.Equal(2, Assert.Single(page.Groups, each => !each.Kubernetes).Restorable);
        var group = Assert.Single(page.Groups, each => each.Kubernetes);
        Assert.Equal(
            (GroupType.NamespaceDeletion, "shop", before, 2, 0),
            (group.Type, group.Namespace, group.RestoreRevision, group.Restorable, group.LastTimeMs)
        );
        Assert.Equal((gap, before), (page.Searched, page.NextRevision));
        Assert.Contains(
            "Warning: The history has a gap from",
            (await shadow.RunAsync("health")).Succeeded().Output,
            StringComparison.Ordinal
        );
        Assert.Contains(
            "namespace shop deleted",
            (await shadow.RunAsync("history --summary")).Succeeded().Output,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task The_largest_directory_comes_first_and_is_followed_by_its_subdirectories()
    {
        await using var member = await MemberProcess.StartSingleAsync();
        using var client = UserClient.FromToken(member.ClientUrl, "");
        await client.PutManyAsync(Enumerable.Range(0, 1_500).Select(each => $"/images/{each}"), new('x', 4_000));
        await client.PutAsync("/images/icons/a", "x");
        await client.PutManyAsync(["/orders/1", "/orders/2"], new('x', 3_000));

        var usage = await client
            .History.Usage(
                new()
                {
                    Key = All,
                    RangeEnd = All,
                    WithParts = true,
                    Limit = 1_000,
                },
                cancellationToken: Token
            )
            .MergedAsync();
        Assert.Equal(["0 /images/", "0 /orders/"], Names(usage));

        await client.PutAsync("/images/icons/b", new('x', 5_000));
        usage = await client
            .History.Usage(
                new()
                {
                    Key = All,
                    RangeEnd = All,
                    WithParts = true,
                },
                cancellationToken: Token
            )
            .MergedAsync();
        Assert.Equal(["0 /images/", "1 /images/icons/", "0 /orders/"], Names(usage));

        // The parts of a directory would include keys outside the range, which the caller may be unable to read.
        usage = await client
            .History.Usage(
                new()
                {
                    Key = All,
                    RangeEnd = Bytes("/images/a"),
                    WithParts = true,
                },
                cancellationToken: Token
            )
            .MergedAsync();
        Assert.Equal(["0 /images/"], Names(usage));

        static IEnumerable<string> Names(UsageResponse usage) =>
            usage.Entries.Select(entry => $"{entry.Depth} {entry.Prefix.ToStringUtf8()}");
    }

    /// <summary>Requires that the whole history is a copy, whose changes have no time and are in no interval.</summary>
    static async Task<ActivityResponse> RequireNoTimesAsync(HistoryService.HistoryServiceClient history)
    {
        var activity = await ActivityAsync(history, new());
        Assert.NotEmpty(activity.Groups);
        Assert.All(activity.Groups, group => Assert.Equal(0, group.LastTimeMs));
        Assert.Contains(activity.Coverage.Periods, period => period.Kind == PeriodKind.Undated);
        var timeline = await history
            .Timeline(new() { Key = All, RangeEnd = All }, cancellationToken: Token)
            .MergedAsync();
        Assert.Equal(0, timeline.Buckets.Sum(bucket => bucket.Writes + bucket.Deletions));
        return activity;
    }

    static Task<ActivityResponse> ActivityAsync(HistoryService.HistoryServiceClient history, ActivityRequest request) =>
        history.Activity(new(request) { Key = All, RangeEnd = All }, cancellationToken: Token).MergedAsync();
}
