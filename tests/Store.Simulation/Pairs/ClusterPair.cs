namespace Store.Simulation;

/// <summary>The number of times that each event of replication between clusters occurred.</summary>
public sealed record PairReport
{
    public int Switchovers { get; internal set; }

    /// <summary>The fences that were lifted because a switchover or a move was canceled.</summary>
    public int LiftedFences { get; internal set; }

    /// <summary>The delayed requests of canceled attempts that a source rejected.</summary>
    public int RejectedFences { get; internal set; }

    /// <summary>The copies that replaced an earlier one.</summary>
    public int RepeatedCopies { get; internal set; }

    public int Fragments { get; internal set; }

    /// <summary>The revisions that a standby applied in slices.</summary>
    public int SlicedRevisions { get; internal set; }

    public int PartialPulls { get; internal set; }

    public int Failovers { get; internal set; }

    /// <summary>The lost writes that were listed and compared with the model.</summary>
    public int LostWrites { get; internal set; }

    public int Moves { get; internal set; }

    public int CanceledMoves { get; internal set; }

    public int Renewals { get; internal set; }

    /// <summary>The leases whose expiry was compared with the TTL that had been promised.</summary>
    public int Expiries { get; internal set; }
}

/// <summary>
/// Simulates two clusters, each with its own faults, and the link between them. The real <c>LinkWorker</c> runs on each
/// leader, while an administrator switches over, fails over or moves a tenant.
/// </summary>
sealed class ClusterPair
{
    const long SettleMicroseconds = 60_000_000;

    readonly IAdministrator administrator;
    readonly LeaseCheck leases;

    public ClusterPair(SimulationOptions options, Schedule schedule)
    {
        (Options, Schedule, Random) = (options, schedule, new(~options.Seed));
        // A diverged member would replicate its invented lease, and a one-way fault has liveness checks of its own.
        // Half of the runs have accurate ticks, without which leases may expire early.
        var excluded = Fault.Rot | Fault.OneWay | (Random.Next(2) == 0 ? Fault.Clock : Fault.None);
        var first = options with { Faults = options.Faults & ~excluded };
        Clusters = [new(first, schedule, this), new(first with { Seed = Random.Next() }, schedule, this)];
        Link = new(this);
        leases = new(this, hasAccurateTicks: !first.Faults.HasFlag(Fault.Clock));
        Check = new(this, leases);
        administrator =
            options.Pair == PairScenario.Move ? new MoveAdministrator(this) : new StandbyAdministrator(this);
    }

    public SimulationOptions Options { get; }

    public Schedule Schedule { get; }

    public Random Random { get; }

    public History History { get; } = new();

    public PairReport Report { get; } = new();

    public IReadOnlyList<World> Clusters { get; }

    public SimLink Link { get; }

    public PairCheck Check { get; }

    public bool IsFaultyPeriod => Clusters[0].IsFaultyPeriod;

    public World Other(World cluster) => Clusters[cluster == Clusters[0] ? 1 : 0];

    public string SiteOf(World cluster) => cluster == Clusters[0] ? "a" : "b";

    public ulong NewId() => (ulong)Random.NextInt64(1, long.MaxValue);

    /// <summary>Returns a random running member, or <c>null</c> if there is none.</summary>
    public SimMember? AnyMember(World cluster) =>
        cluster.LiveMembers is { Count: > 0 } live ? live[Random.Next(live.Count)] : null;

    public void OnStarted(World cluster, SimMember member) => new SimLinkRunner(this, cluster, member).Start();

    /// <summary>Often injects a fault, because the critical stages of a link last only milliseconds.</summary>
    public void AtCriticalStage()
    {
        if (Random.Next(5) == 0)
            Clusters[Random.Next(2)].Faults.InjectAfter(Random.Next(30_000));
    }

    public SimulationReport Run()
    {
        foreach (var cluster in Clusters)
            cluster.Committed.Pair = Check;
        if (Clusters[1].HasPeer)
            Clusters[1].Committed.Model = Clusters[0].Committed.Model;
        Clusters[0].Bootstrap(administrator.SetupOf(Clusters[0]));
        Clusters[1].Bootstrap(administrator.SetupOf(Clusters[1]), firstClient: 20);
        Link.Start();
        leases.Start();
        Administer();
        Schedule.RunUntil(Options.FaultyMilliseconds * 1000L);
        HealAndConverge();
        History.Check();
        foreach (var cluster in Clusters)
            cluster.CheckState();
        return Clusters[0].Report() with { Pair = Report };
    }

    void Administer() => Schedule.After(Random.Next(50_000, 1_000_000), () =>
        {
            if (IsFaultyPeriod)
                administrator.Act();
            else
                administrator.Recover();
            Administer();
        });

    /// <summary>Without faults, both clusters must settle, and one more switchover must then succeed.</summary>
    void HealAndConverge()
    {
        Link.Heal();
        foreach (var cluster in Clusters)
            cluster.Heal();
        Await("the clusters did not settle", () => Link.LateRequests == 0 && administrator.IsSettled);
        var before = Report.Switchovers + Report.Moves;
        administrator.SwitchOverWhile(() => Report.Switchovers + Report.Moves == before);
        Await("the last switchover did not complete", () => Report.Switchovers + Report.Moves > before);
        Await("the clusters did not converge", () =>
            Link.LateRequests == 0
            && administrator.IsSettled
            && Clusters.All(cluster => cluster.AllWatchersCurrent() && cluster.IsSettled())
        );
    }

    void Await(string failure, Func<bool> condition)
    {
        if (!Schedule.RunUntil(Schedule.Now + SettleMicroseconds, condition))
            throw new SimulationFailureException(
                $"{failure} after all faults were healed:{string.Concat(Clusters.Select(Describe))}"
            );
    }

    static string Describe(World cluster)
    {
        var view = cluster.Committed.Reference.View;
        return $"\n  {view.Replication.Role} at revision {view.Revision} {view.Replication.Record}"
            + $" {string.Join(' ', view.Replication.Links.Values)} tenant"
            + $" {view.Auth.Tenants.Find(MoveAdministrator.Name)?.State}; {cluster.DescribeMembers()}";
    }
}
