using Store.Protocol.Replication;
using Xunit;
using static Chaos.Tests.SiteRound;
using static Store.Protocol.Replication.ReplicationService;

namespace Chaos.Tests;

/// <summary>Which acknowledged writes a procedure may lose.</summary>
enum SiteLoss
{
    None,

    /// <summary>Those that the former primary lists.</summary>
    Listed,
    Any,
}

/// <summary>A procedure from the guides. It ends with all members running.</summary>
sealed record SiteProcedure(string Name, SiteLoss Loss, Func<SiteRound, Task> RunAsync, bool KillsMembers = true)
{
    public static readonly IReadOnlyList<SiteProcedure> All =
    [
        new("switchover", SiteLoss.None, round => PromoteAsync(round.Standby, force: false), KillsMembers: false),
        new("move", SiteLoss.None, MoveAsync, KillsMembers: false),
        new("failover across a partition", SiteLoss.Listed, FailOverAsync, KillsMembers: false),
        new("failover after a crash", SiteLoss.Listed, round => ReplacePrimaryAsync(round, round.Primary.Kill)),
        new("return across a partition", SiteLoss.Listed, ReturnWithoutContactAsync),
        new("resumed primary", SiteLoss.None, ResumeAsync),
        new("emptied primary", SiteLoss.Any, round => ReplacePrimaryAsync(round, round.Primary.Erase)),
        new("emptied standby", SiteLoss.None, EmptyStandbyAsync),
        new("recovered primary", SiteLoss.Any, round => RepairAsync(round, round.Primary, SiteRepairs.RecoverAsync)),
        new("recovered standby", SiteLoss.None, round => RepairAsync(round, round.Standby, SiteRepairs.RecoverAsync)),
        new("salvaged primary", SiteLoss.Any, round => RepairAsync(round, round.Primary, SiteRepairs.SalvageAsync)),
        new("salvaged standby", SiteLoss.None, round => RepairAsync(round, round.Standby, SiteRepairs.SalvageAsync)),
        new("restored primary", SiteLoss.Any, round => RestoreAsync(round, round.Primary)),
        new("restored standby", SiteLoss.None, round => RestoreAsync(round, round.Standby)),
    ];

    static async Task PromoteAsync(LoopbackSite site, bool force) =>
        await RepeatAsync(
            async () => await site.Links.PromoteAsync(new() { Force = force }, Options),
            status => status.Role == ClusterRole.Primary
        );

    static async Task FailOverAsync(SiteRound round)
    {
        round.Sites.Partition();
        await PromoteAsync(round.Standby, force: true);
        await round.Random.DelayAsync(0, 2);
        round.Sites.Heal();
    }

    static async Task ReplacePrimaryAsync(SiteRound round, Action lose)
    {
        lose();
        await PromoteAsync(round.Standby, force: true);
        await round.Primary.StartAsync();
    }

    /// <summary>A disturbance may heal the link, so that the former primary steps down instead.</summary>
    static async Task ReturnWithoutContactAsync(SiteRound round)
    {
        round.Primary.Kill();
        await PromoteAsync(round.Standby, force: true);
        round.Sites.Partition();
        await round.Primary.StartAsync();
        var returned = await round.Primary.UntilAsync(status =>
            status.Role != ClusterRole.Waiting || status.WaitId.Length > 0
        );
        await round.Random.DelayAsync(0, 3);
        var later = await round.Primary.StatusAsync();
        Assert.NotEqual(ClusterRole.Primary, later.Role);
        if (later.Role != ClusterRole.Standby)
            Assert.Equal(returned.Header.Revision, later.Header.Revision);
        round.Sites.Heal();
    }

    static async Task ResumeAsync(SiteRound round)
    {
        round.Standby.Kill();
        round.Primary.Kill();
        await round.Primary.StartAsync();
        await RepeatAsync(async () =>
            await round.Primary.Links.ResumeAsync(
                new() { WaitId = (await round.Primary.StatusAsync()).WaitId },
                Options
            )
        );
        await round.Random.DelayAsync(0, 2);
        await round.Standby.StartAsync();
    }

    static Task EmptyStandbyAsync(SiteRound round)
    {
        round.Standby.Erase();
        return round.Standby.StartAsync();
    }

    static async Task RestoreAsync(SiteRound round, LoopbackSite site)
    {
        var snapshot = await RepeatAsync(round.Random.Pick(round.Sites.All).SaveSnapshotAsync);
        await round.Random.DelayAsync(0, 1);
        await site.RestoreAsync(snapshot);
    }

    /// <summary>Repairs a site from a member that lacks the last writes, and adds the other members again.</summary>
    static async Task RepairAsync(SiteRound round, LoopbackSite site, Func<LoopbackSite, MemberProcess, Task> repair)
    {
        var survivor = round.Random.Pick(site.Cluster.Members);
        survivor.Kill();
        await round.Random.DelayAsync(0, 2);
        await repair(site, survivor);
        var cluster = new Cluster.ClusterClient(site.Root.Invoker);
        var initial = $"--initial-cluster={survivor.Name}={survivor.PeerUrl}";
        foreach (var member in site.Cluster.Members.Where(member => member != survivor))
        {
            Directory.Delete(member.DataDirectory, recursive: true);
            var added = await RepeatAsync(async () =>
                await cluster.MemberAddAsync(new() { PeerURLs = { member.PeerUrl }, IsLearner = true }, Options)
            );
            initial += $",{member.Name}={member.PeerUrl}";
            await site.StartAsync([member], initial, "--initial-cluster-state=existing");
            await RepeatAsync(async () => await cluster.MemberPromoteAsync(new() { ID = added.Member.ID }, Options));
        }
    }

    /// <summary>Moves a tenant away while the sites switch over, and then back to the new primary.</summary>
    static async Task MoveAsync(SiteRound round)
    {
        const string Name = SiteWrites.Tenant;
        var source = ReplicationCalls.SourceOf(round.Primary.Cluster, round.Primary.Root.Flags, Name);
        source.Urls.Add(round.Standby.Urls);
        var outside = new ReplicationServiceClient(round.Outside.Root.Invoker);
        await RepeatAsync(async () => await outside.FollowAsync(new() { Tenant = Name, Source = source }, Options));
        await Task.WhenAll(PromoteAsync(round.Standby, force: false), CompleteAsync(() => outside));
        await RepeatAsync(async () =>
            await round.Standby.Links.FollowAsync(
                new() { Tenant = Name, Source = round.Outside.AsSource(Name) },
                Options
            )
        );
        await CompleteAsync(() => round.Standby.Links);

        static Task CompleteAsync(Func<ReplicationServiceClient> target) =>
            RepeatAsync(
                async () => await target().PromoteAsync(new() { Tenant = Name }, Options),
                status => status.Tenants.Count == 0
            );
    }
}
