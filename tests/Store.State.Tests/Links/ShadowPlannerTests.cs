using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Links;
using Xunit;

namespace Store.State.Tests;

public sealed class ShadowPlannerTests
{
    const long Last = 100;
    const uint Checksum = 7;

    static readonly Capacity Ample = new(QuotaBytes: 0, FreeDiskBytes: long.MaxValue);

    readonly Machine machine = new();

    /// <summary>Makes the machine a shadow that has copied etcd at revision <see cref="Last"/>.</summary>
    public ShadowPlannerTests()
    {
        Run(
            new()
            {
                Create = new()
                {
                    Id = 1,
                    Source = new() { IsEtcd = true },
                },
            }
        );
        Assert.Equal(StoreError.None, BeginCopy(Etcd, isStaged: false));
        Assert.Equal(StoreError.None, Step(new() { Batch = new() { Revision = Last } }));
    }

    static SourceInfo Etcd =>
        new()
        {
            Incarnation = 42,
            Revision = Last + 50,
            LogIndex = 200,
            OldestRevision = Last - 1,
            Checksum = Checksum,
            Bytes = 1_000,
            SnapshotBytes = 3_000,
            FeatureLevel = Protocol.FeatureLevels.Oldest,
        };

    public static TheoryData<string> Restores => ["another ID", "an earlier revision", "a bump", "another checksum"];

    [Fact]
    public void A_shadow_follows_at_once_only_if_the_checksums_are_known_to_match()
    {
        Assert.Equal(LinkAction.Follow, Planner(Etcd).Plan(isBackedUp: false).Action);
        Assert.Equal(LinkAction.VerifyAndFollow, Planner(Compacted(Last)).Plan(isBackedUp: false).Action);
    }

    [Theory]
    [MemberData(nameof(Restores))]
    public void A_restore_starts_a_timeline_with_its_own_backup_set_once_the_data_is_backed_up(string sign)
    {
        var etcd = sign switch
        {
            "another ID" => new SourceInfo(Etcd) { Incarnation = 43 },
            "an earlier revision" => new SourceInfo(Etcd) { Revision = Last - 1 },
            "a bump" => new SourceInfo(Compacted(Last + 50)) { LogIndex = 4 },
            _ => new SourceInfo(Etcd) { Checksum = Checksum + 1 },
        };
        var incarnation = machine.View.Cluster.Incarnation;

        Assert.Equal(ProblemReason.Diverged, Planner(etcd).Plan(isBackedUp: false).Problem?.Reason);
        Assert.Equal(LinkAction.Stage, Planner(etcd).Plan(isBackedUp: true).Action);
        BeginCopy(etcd, isStaged: true);
        Assert.Equal((Last, incarnation), (machine.View.Revision.Value, machine.View.Cluster.Incarnation));
        Step(new() { Batch = new() { Revision = etcd.Revision } });

        Assert.Equal(EpochCause.NewTimeline, machine.View.Replication.Epochs[^1].Cause);
        Assert.NotEqual(incarnation, machine.View.Cluster.Incarnation);
    }

    [Fact]
    public void A_gap_needs_no_backup_and_keeps_the_data_until_the_copy_is_complete()
    {
        var etcd = Compacted(Last + 1);

        Assert.Equal(LinkAction.Stage, Planner(etcd).Plan(isBackedUp: false).Action);
        var gap = Planner(etcd).EpochsAfterCopy(SiteMachine.NewEpoch()).Last();
        Assert.Equal((EpochCause.Gap, Last, Last + 1), (gap.Cause, gap.StartRevision, gap.InitialRevision));
        Assert.Equal(StoreError.LinkChanged, BeginCopy(etcd, isStaged: false));
    }

    [Fact]
    public void A_copy_does_not_start_if_it_would_fill_the_disk()
    {
        var planner = new ShadowPlanner(
            machine.View,
            Compacted(Last + 1),
            Checksum,
            Ample with
            {
                FreeDiskBytes = 4_999,
            }
        );

        Assert.Equal(ProblemReason.InsufficientDisk, planner.Plan(isBackedUp: false).Problem?.Reason);
    }

    [Fact]
    public void A_switchover_fails_instead_of_waiting_for_a_copy()
    {
        Run(new() { Request = new() { Promote = new() } });

        Assert.Equal(ProblemReason.CopyPending, Planner(Compacted(Last + 1)).Plan(isBackedUp: true).Problem?.Reason);
    }

    static SourceInfo Compacted(long revision)
    {
        var etcd = new SourceInfo(Etcd) { OldestRevision = revision };
        etcd.ClearChecksum();
        return etcd;
    }

    ShadowPlanner Planner(SourceInfo etcd) => new(machine.View, etcd, Checksum, Ample);

    StoreError BeginCopy(SourceInfo etcd, bool isStaged)
    {
        var source = new SourceInfo(etcd) { Epochs = { Planner(etcd).EpochsAfterCopy(SiteMachine.NewEpoch()) } };
        return Step(
            new()
            {
                BeginCopy = new() { Source = source, IsStaged = isStaged },
            }
        );
    }

    StoreError Step(LinkStep step) =>
        Run(
            new()
            {
                Step = new(step) { Link = 1, Sequence = machine.View.Replication.Cluster!.Sequence + 1 },
            }
        );

    StoreError Run(ReplicationCommand command) => machine.Run(new() { Replication = command }).Error;
}
