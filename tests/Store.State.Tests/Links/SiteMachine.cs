using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Keyspaces;
using Store.State.Links;
using Xunit;

namespace Store.State.Tests;

/// <summary>A state machine that is one of the sites a, b and c. Tests take the steps of its link worker.</summary>
sealed class SiteMachine
{
    static long lastEpoch;

    public SiteMachine(string name, Machine? machine = null)
    {
        Machine = machine ?? new Machine();
        Machine.Run(new() { Incarnation = new() { Value = NewEpoch().Id } });
        Run(
            new()
            {
                Join = new()
                {
                    Link = NewEpoch().Id,
                    Site = name,
                    TimeMs = NewEpoch().PromotedTimeMs,
                    Others = { "a", "b", "c" },
                },
            }
        );
    }

    public Machine Machine { get; }

    public ReplicationView Own => Machine.View.Replication;

    public LinkState Link => Own.Cluster!;

    public SourceInfo State => new(SiteExchange.Describe(Machine.View, nowMs: 60_000)) { Callback = new() };

    public Capacity Capacity { get; set; } = new(QuotaBytes: 0, FreeDiskBytes: long.MaxValue);

    public static Epoch NewEpoch()
    {
        var number = Interlocked.Increment(ref lastEpoch);
        return new Epoch { Id = (ulong)number, PromotedTimeMs = 1_000 + number };
    }

    public static SiteMachine Primary(string name, Machine? machine = null)
    {
        machine ??= new Machine();
        machine.Put(name, name);
        return new SiteMachine(name, machine);
    }

    public SiteMachine AddStandby(string name)
    {
        var standby = new SiteMachine(name);
        Assert.All(CopySteps(isStaged: false), step => Assert.Equal(StoreError.None, standby.Step(step)));
        standby.Contact(this);
        return standby;
    }

    public List<LinkStep> CopySteps(bool isStaged)
    {
        using var pinned = Machine.View.Pin();
        var batches = ChangeReader.Open(pinned, Lineage.IdentityOf(State))!.Copy();
        return
        [
            new()
            {
                BeginCopy = new() { Source = State, IsStaged = isStaged },
            },
            .. batches.Select(batch => new LinkStep { Batch = batch }),
        ];
    }

    /// <summary>Exchanges states with a site, and returns what this site would do next.</summary>
    public LinkPlan Contact(SiteMachine other)
    {
        other.Learn(State);
        Learn(other.State);
        return Plan(other.State);
    }

    public LinkPlan Plan(SourceInfo other) =>
        new SitePlanner(Machine.View, new([new(other.Site, other, Problem: null)]), Capacity).Plan(
            checksum: null,
            isFirstSite: false
        );

    public StoreError FailOver() => Run(new() { FailOver = new SiteSurvey([]).ForkFor(Machine.View, NewEpoch()) });

    public void Recover() => Machine.Run(new() { Recovery = NewEpoch() });

    public StoreError Step(LinkStep step) =>
        Run(
            new()
            {
                Step = new(step) { Link = Link.Link.Id, Sequence = Link.Sequence + 1 },
            }
        );

    public StoreError Run(ReplicationCommand command) => Machine.Run(new() { Replication = command }).Error;

    public void Learn(SourceInfo other)
    {
        if (SiteExchange.Learn(Machine.View, other, NewEpoch) is { } command)
            Run(command);
    }
}
