using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Xunit;
using static Store.Server.Tests.Sites;

namespace Store.Server.Tests;

/// <summary>A primary that was interrupted serves only after contact with its sites, or after a command.</summary>
[Tier2]
public sealed class SiteRestartTests
{
    const string WaitMessage = "waiting for the other sites before serving";

    [Fact]
    public async Task A_former_primary_without_contact_waits_and_alerts_until_it_learns_of_the_failover()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        a.Kill();
        await b.RunAsync("promote --force --yes");
        var revision = await b.Root.PutAsync("new");
        sites.Partition();

        await a.StartAsync();

        Assert.Contains(
            "store standby resume",
            await RejectedAsync(StatusCode.Unavailable, () => a.Root.PutAsync("a"))
        );
        await a.Member.WaitForLogAsync(WaitMessage);
        Assert.Equal(1, await a.MetricAsync("awaiting_resume"));
        Assert.StartsWith("503", await a.ProbeAsync());
        Assert.Matches("^503 .*store standby resume", await a.ProbeAsync("/health"));
        Assert.StartsWith("200", await a.ProbeAsync("/readyz"));
        Assert.Contains("store standby resume", (await a.TryAsync("status")).Output);
        Assert.Contains("store standby resume", await a.FailAsync("promote --force --yes"));

        sites.Heal();
        await a.UntilFollowingAsync(revision);
        Assert.Equal(0, await a.MetricAsync("awaiting_resume"));
        Assert.Contains("site b", await a.FailAsync("resume --yes"));
    }

    [Fact]
    public async Task A_resumed_primary_continues_its_revisions_and_leases_and_its_standby_follows()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        b.Kill();
        var lease = await a.Root.Leases.LeaseGrantAsync(new() { TTL = 6 }, Options);
        var revision = await a.Root.PutAsync("leased", lease: lease.ID);
        a.Kill();
        await a.StartAsync();
        // The message is logged after the lease's TTL.
        await a.Member.WaitForLogAsync(WaitMessage);
        Assert.Equal(1, (await a.TryAsync("resume", input: "n\n")).ExitCode);
        using var watch = await WatchAsync(a.Root, revision + 1);

        await a.Links.ResumeAsync(new() { WaitId = await a.UntilWaitingAsync() }, Options);

        Assert.Equal(revision + 1, await a.Root.PutAsync("resumed", lease: lease.ID));
        Assert.Equal("resumed", (await NextAsync(watch)).Events[0].Kv.Key.ToStringUtf8());
        Assert.Equal(0ul, (await a.StatusAsync()).Latest.Number);
        Assert.Contains("already serving", await a.RunAsync("resume --yes"));
        await b.StartAsync();
        await b.UntilFollowingAsync(revision + 1);
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_request_to_resume_does_not_end_a_later_wait()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        b.Kill();
        a.Kill();
        await a.StartAsync();
        var request = new ResumeRequest { WaitId = await a.UntilWaitingAsync() };
        await a.Links.ResumeAsync(request, Options);
        a.Kill();
        await a.StartAsync();
        await a.UntilWaitingAsync();

        await RejectedAsync(StatusCode.FailedPrecondition, async () => await a.Links.ResumeAsync(request, Options));

        Assert.Equal(ClusterRole.Waiting, (await a.StatusAsync()).Role);
        await a.RunAsync("resume --yes");
        await a.Root.PutAsync("key");
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task An_idle_primary_keeps_serving_while_its_members_are_restarted_and_replaced_without_its_standby()
    {
        await using var sites = await SiteGroup.StartAsync([3, 1]);
        var (a, b) = sites;
        b.Kill();

        foreach (var member in a.Cluster.Members)
        {
            await member.StopAsync();
            await a.StartAsync([member]);
            await member.WaitUntilReadyAsync(Token);
        }
        a.Member = await a.Cluster.LeaderAsync(Token);
        a.Member.Kill();
        await a.StartAsync();
        await a.UntilRoleAsync(ClusterRole.Primary);
        var added = a.Cluster.Join("added", Ports.Allocate(), Ports.Allocate());
        foreach (var (name, value) in a.Member.Environment)
            added.Environment[name] = value;
        // The cluster rejects a new member until the others have been connected for a while.
        await Wait.ForAsync(
            async () =>
                await new Cluster.ClusterClient(a.Root.Invoker).MemberAddAsync(
                    new() { PeerURLs = { added.PeerUrl }, IsLearner = true },
                    Options
                ),
            _ => true,
            isTransient: failure => failure is RpcException
        );
        await a.StartAsync([added]);

        foreach (var member in a.Cluster.Members)
        {
            a.Member = member;
            await a.UntilProbeAsync("/primary", "\"primary\"");
        }
        a.Member = a.Cluster[0];
        Assert.Single((await a.StatusAsync()).Epochs);
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task Every_member_waits_after_a_majority_has_restarted_and_one_command_resumes_them()
    {
        await using var sites = await SiteGroup.StartAsync([3, 1]);
        var (a, b) = sites;
        b.Kill();
        a.Member = await a.Cluster.LeaderAsync(Token);
        foreach (var member in a.Cluster.Members.Except([a.Member]))
            member.Kill();
        await Wait.UntilAsync(async () => await a.MetricAsync("""role{role="waiting"}""") == 1);

        await a.StartAsync();

        foreach (var member in a.Cluster.Members)
        {
            a.Member = member;
            await a.UntilWaitingAsync();
        }
        await a.RunAsync("resume --yes");
        foreach (var member in a.Cluster.Members)
        {
            a.Member = member;
            await a.Root.PutAsync(member.Name);
        }
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_primary_that_was_paused_during_a_failover_accepts_no_write()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        var before = await a.Root.PutAsync("before");
        await b.UntilFollowingAsync(before);
        a.Member.Pause();
        await b.UntilAsync(status => status.Cluster.LagMs > 7_000);
        sites.Partition();
        await b.RunAsync("promote --force --yes");
        var late = a.Root.PutAsync("late");

        a.Member.Resume();

        await a.UntilWaitingAsync();
        sites.Heal();
        await RejectedAsync(StatusCode.Unavailable, () => late);
        await a.UntilFollowingAsync(await b.Root.PutAsync("new"));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_cluster_whose_new_sites_do_not_exist_yet_serves_until_its_next_restart()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        b.Kill();
        await a.RunAsync("detach --yes");
        a.Kill();

        await a.StartAsync();
        await a.UntilRoleAsync(ClusterRole.Primary);

        a.Kill();
        await a.StartAsync();
        await a.UntilWaitingAsync();
        await a.RunAsync("detach --yes");
        await a.Root.PutAsync("detached");
    }
}
