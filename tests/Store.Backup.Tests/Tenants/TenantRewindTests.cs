using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.History;
using Store.Protocol.Tenants;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests the point-in-time restore of one tenant, from history and from backups.</summary>
[Tier2]
public sealed class TenantRewindTests(TenantClusterFixture fixture)
    : TenantTestBase(fixture),
        IClassFixture<TenantClusterFixture>
{
    /// <summary>Enough keys for 30 batches, so that a test can interrupt the restore.</summary>
    const int ManyKeys = 6_000;

    static readonly string OldValue = new('o', 400);

    [Theory]
    [InlineData("plain", "")]
    [InlineData("role", "/role/")]
    public async Task A_restore_reverts_every_key_except_those_whose_lease_has_expired(string name, string prefix)
    {
        var client = await (prefix == "" ? Cluster.CreateTenantAsync(name) : Cluster.CreateRoleTenantAsync(name));
        var (pod, gone) = (prefix + "/registry/pods/a", prefix + "expired");
        await client.Leases.LeaseGrantAsync(new() { ID = 1, TTL = 600 }, Call);
        await client.Leases.LeaseGrantAsync(new() { ID = 2, TTL = 600 }, Call);
        await client.PutAsync(pod, "old");
        await client.PutAsync(prefix + "same", "old");
        await client.PutAsync(prefix + "leased", "old", lease: 1);
        await client.PutAsync(gone, "old", lease: 2);
        await PutLargestValueAsync(client, prefix + "large");
        var revision = await client.PutAsync(prefix + "changed", "old");
        var expected = (await DumpAsync(client.Kv, prefix)).FindAll(key => key.Item1 != gone);

        await client.Leases.LeaseRevokeAsync(new() { ID = 2 }, Call);
        await client.Kv.DeleteRangeAsync(new() { Key = Bytes(pod) }, Call);
        await client.PutAsync(prefix + "same", "old");
        await client.PutAsync(prefix + "leased", "old");
        foreach (var key in new[] { "changed", "large", "created", "expired" })
            await client.PutAsync(prefix + key, "new");
        await client.Kv.CompactAsync(new() { Revision = revision + 5 }, Call);
        var before = await DumpAsync(client.Kv, prefix);

        var plan = (await RestoreAsync(name, revision, dryRun: true)).Plan;
        Assert.Equal((1, 3, 2, 1), (plan.Recreated, plan.Changed, plan.Deleted, plan.Expired));
        Assert.Equal(1, (await RunAsync(["restore", name, $"--at={revision}"], input: "n\n")).ExitCode);
        Assert.Null((await GetAsync(name)).Operation);
        Assert.Equal(before, await DumpAsync(client.Kv, prefix));

        (await RunAsync(["restore", name, $"--at={revision}"], input: "y\n")).Succeeded();
        Assert.Equal(expected, await DumpAsync(client.Kv, prefix));
        Assert.Equal(plan.UsedBytes, (await GetAsync(name)).UsedBytes);
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task The_compaction_key_is_left_alone_and_a_repeated_token_starts_nothing()
    {
        var client = await Cluster.CreateTenantAsync("token");
        var first = await client.PutAsync("a", "old");
        var second = await client.PutAsync("compact_rev_key", "1");
        await client.PutAsync("compact_rev_key", "2");
        foreach (var revision in new[] { second, first })
        {
            await RestoreAsync("token", revision, token: $"to {revision}");
            await WaitUntilActiveAsync("token");
            Assert.Equal("2", await client.GetAsync("compact_rev_key"));
        }

        var ended = (await GetAsync("token")).Operation;
        await client.PutAsync("a", "new");
        Assert.Equal(ended, (await RestoreAsync("token", first, token: $"to {first}")).Tenant.Operation);
        Assert.Equal("new", await client.GetAsync("a"));
    }

    [Fact]
    public async Task A_point_in_time_that_cannot_be_restored_is_rejected_before_the_tenant_is_fenced()
    {
        await Root.PutAsync("earlier");
        var earlier = await Root.PutAsync("earlier") - 1;
        var client = await Cluster.CreateTenantAsync("points");
        var revision = await client.PutAsync("a");
        PointInTime[] points =
        [
            new() { Revision = earlier },
            new() { Revision = revision + 1 },
            new() { AgeMs = 86_400_000 },
            new() { AgeMs = -86_400_000 },
        ];
        foreach (var point in points)
            await AssertFailsAsync(StatusCode.OutOfRange, () => SendAsync(Root, new() { Name = "points", To = point }));
        await AssertFailsAsync(StatusCode.InvalidArgument, () => SendAsync(Root, new() { Name = "points" }));
        await AssertFailsAsync(StatusCode.NotFound, () => RestoreAsync("missing", revision));
        await AssertFailsAsync(StatusCode.PermissionDenied, () => RestoreAsync("points", revision, client));
        await DropHistoryAsync(await client.PutAsync("a"));
        await AssertFailsAsync(StatusCode.OutOfRange, () => RestoreAsync("points", revision));
        Assert.Null((await GetAsync("points")).Operation);
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task A_restore_survives_the_loss_of_the_leader_and_its_partial_states_are_never_restored()
    {
        var client = await Cluster.CreateTenantAsync("killed");
        var revision = await FillAsync(client.Kv, ManyKeys, "old");
        var expected = await DumpAsync(client.Kv);
        await FillAsync(client.Kv, ManyKeys, "new");
        await MoveLeaderAsync(1);

        await RestoreAsync("killed", revision);
        await WaitAsync("killed", tenant => tenant.Operation.ChangedKeys > 0);
        Cluster.Members[1].Kill();
        Assert.Equal(TenantState.Restoring, (await WaitAsync("killed", _ => true)).State);
        Cluster.Members[1].Start();
        var ended = await WaitUntilActiveAsync("killed");
        Assert.Equal(expected, await DumpAsync(client.Kv));

        var inside = (await RestoreAsync("killed", ended.StartRevision + 2, dryRun: true)).Plan;
        Assert.Equal((ended.StartRevision, ManyKeys), (inside.To.Revision, inside.Changed));
        await Cluster.Members[1].WaitUntilReadyAsync(Cancellation);
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_tenant_stays_fenced_while_no_agent_can_read_its_backup_and_its_neighbor_is_served()
    {
        var (client, neighbor) = (await Cluster.CreateTenantAsync("fenced"), await Cluster.CreateTenantAsync("next"));
        var revision = await FillAsync(client.Kv, ManyKeys, OldValue);
        var expected = await DumpAsync(client.Kv);
        var followers = await RankFollowersAsync();
        await using var agent = await ChangeAfterBackupAsync(client, followers[0]);
        using var watch = client.Watch.Watch(Call);
        var all = Prefix("");
        await watch.RequestStream.WriteAsync(
            new()
            {
                CreateRequest = new() { Key = all.Key, RangeEnd = all.RangeEnd },
            },
            Cancellation
        );
        Assert.True(await watch.ResponseStream.MoveNext(Cancellation));
        var firstEvent = watch.ResponseStream.MoveNext(Cancellation);
        using var restored = new CancellationTokenSource();
        var writes = WriteUntilAsync(neighbor, restored.Token);

        var started = await RestoreAsync("fenced", revision, await Cluster.ConnectAsync("root", followers[0]));
        await WaitAsync("fenced", tenant => tenant.Operation.ChangedKeys > 0);
        agent.Kill();
        Assert.Equal(Source.Backup, started.Plan.To.Source);
        await AssertFailsAsync(StatusCode.Unavailable, () => client.GetAsync("/k/0"));
        await AssertFailsAsync(StatusCode.Unavailable, () => client.PutAsync("/k/0"));
        Assert.False(firstEvent.IsCompleted);

        await using var other = StartAgent(followers[1]);
        var ended = await WaitUntilActiveAsync("fenced");
        await restored.CancelAsync();
        Assert.Equal($"{await writes}", await neighbor.GetAsync("/k/0"));
        Assert.Empty(ended.Failure);
        Assert.Equal(expected, await DumpAsync(client.Kv));
        Assert.True(await firstEvent);
        var canceled = watch.ResponseStream.Current;
        Assert.Equal(
            (true, ended.EndRevision, 0),
            (canceled.Canceled, canceled.CompactRevision, canceled.Events.Count)
        );
    }

    [Fact]
    [Soak(Shard.Tenants)]
    public async Task A_restore_whose_backup_disappears_is_rolled_back()
    {
        var client = await Cluster.CreateTenantAsync("lost");
        var revision = await FillAsync(client.Kv, ManyKeys, OldValue);
        var follower = (await RankFollowersAsync())[0];
        await using var agent = await ChangeAfterBackupAsync(client, follower);
        var expected = await DumpAsync(client.Kv);

        await RestoreAsync("lost", revision, await Cluster.ConnectAsync("root", follower), token: "lost");
        await WaitAsync("lost", tenant => tenant.Operation.ChangedKeys > 0);
        agent.Kill();
        Directory.Delete(PathOf("backups"), recursive: true);
        // The history is erased, except for the part that the rollback needs.
        var later = await Root.PutAsync("later");
        await AssertFailsAsync(StatusCode.FailedPrecondition, () => DropHistoryAsync(later));
        await using var restarted = StartAgent(follower);

        var ended = await WaitUntilActiveAsync("lost");
        Assert.NotEmpty(ended.Failure);
        Assert.Equal("lost", ended.Token);
        Assert.Equal(expected, await DumpAsync(client.Kv));
    }

    Task<TenantResponse> RestoreAsync(
        string name,
        long revision,
        UserClient? caller = null,
        string token = "",
        bool dryRun = false
    ) =>
        SendAsync(
            caller ?? Root,
            new()
            {
                Name = name,
                To = new() { Revision = revision },
                Token = token,
                DryRun = dryRun,
            }
        );

    static Task<TenantResponse> SendAsync(UserClient caller, TenantRestoreRequest request) =>
        caller.Tenants.RestoreAsync(request, Call).ResponseAsync;

    /// <summary>Backs up the cluster, changes all keys, and drops the history. Returns the running agent.</summary>
    async Task<AgentUnderTest> ChangeAfterBackupAsync(UserClient client, int member)
    {
        var agent = StartAgent(member);
        try
        {
            await agent.WaitForRevisionAsync(await Root.PutAsync("backed up"), Cancellation);
            await FillAsync(client.Kv, ManyKeys, "new");
            var changed = await client.PutAsync("created");
            await agent.WaitForRevisionAsync(changed, Cancellation);
            await DropHistoryAsync(changed);
            return agent;
        }
        catch
        {
            await agent.DisposeAsync();
            throw;
        }
    }

    AgentUnderTest StartAgent(int member)
    {
        File.WriteAllText(PathOf("password"), TenantCluster.PasswordOf("root"));
        return new(
            Cluster.Members[member].ClientUrl,
            Directory.CreateDirectory(PathOf("backups")).FullName,
            PathOf($"scratch-{Guid.NewGuid():N}"),
            "--user=root",
            $"--password-file={PathOf("password")}"
        );
    }

    Task DropHistoryAsync(long revision) => Root.Invoker.EraseHistoryAsync(revision);

    /// <summary>Returns the followers by rank. Only the first one's agent takes backups without a delay.</summary>
    async Task<int[]> RankFollowersAsync()
    {
        await MoveLeaderAsync(0);
        return await IdOfAsync(1) < await IdOfAsync(2) ? [1, 2] : [2, 1];
    }

    async Task MoveLeaderAsync(int member)
    {
        var target = await IdOfAsync(member);
        var leader = await Cluster.ConnectAsync("root", await Cluster.LeaderAsync());
        await leader.Maintenance.MoveLeaderAsync(new() { TargetID = target }, Call);
    }

    async Task<ulong> IdOfAsync(int member)
    {
        await Cluster.Members[member].WaitUntilReadyAsync(Cancellation);
        var root = await Cluster.ConnectAsync("root", member);
        return (await root.Maintenance.StatusAsync(new(), Call)).Header.MemberId;
    }

    /// <summary>Writes increasing numbers to a key, and returns the last one.</summary>
    static async Task<int> WriteUntilAsync(UserClient client, CancellationToken stop)
    {
        for (var next = 0; ; next++)
        {
            await client.PutAsync("/k/0", $"{next}");
            if (stop.IsCancellationRequested)
                return next;
            await Task.Delay(50, Cancellation);
        }
    }

    /// <summary>Writes the largest value that the member accepts.</summary>
    static async Task PutLargestValueAsync(UserClient client, string key)
    {
        for (var size = TenantClusterFixture.MaxRequestBytes - key.Length - 20; ; size -= 4)
        {
            try
            {
                await client.Kv.PutAsync(new() { Key = Bytes(key), Value = ByteString.CopyFrom(new byte[size]) }, Call);
                return;
            }
            catch (RpcException e) when (e.StatusCode == StatusCode.InvalidArgument)
            {
                // The request is still too large.
            }
        }
    }
}
