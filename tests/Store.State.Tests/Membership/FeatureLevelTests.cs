using Store.Protocol;
using Store.Protocol.Replication;
using Store.Raft;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Links;
using Xunit;

namespace Store.State.Tests;

/// <summary>Upgrades to a level that this build does not support. The shard <c>upgrades</c> runs real ones.</summary>
public sealed class FeatureLevelTests
{
    const uint Next = FeatureLevels.Newest + 1;

    readonly Machine machine = new();

    public FeatureLevelTests()
    {
        machine.Change(ConfigChangeKind.AddVoter, 1, "http://a");
        machine.Change(ConfigChangeKind.AddVoter, 2, "http://b");
        machine.Run(
            new()
            {
                Incarnation = new() { Value = 5, FeatureLevel = FeatureLevels.Newest },
            }
        );
        Publish(1, Next);
        Publish(2, Next);
    }

    [Fact]
    public void Upgrading_every_member_makes_a_level_available_but_does_not_enable_it()
    {
        machine.Reopen();

        Assert.Equal(FeatureLevels.Newest, machine.View.Cluster.FeatureLevel);
        Assert.Equal(Next, machine.View.Cluster.AvailableLevel);
        Assert.Null(CheckMembers());
    }

    [Fact]
    public void A_finalization_fails_if_a_member_was_rolled_back_after_it_was_checked()
    {
        Publish(2, FeatureLevels.Newest);

        Assert.Equal(StoreError.FeatureLevelUnsupported, Finalize(Next));
        Assert.StartsWith("member m2 runs version", CheckMembers(), StringComparison.Ordinal);
    }

    [Fact]
    public void A_learner_that_has_never_started_prevents_a_finalization()
    {
        machine.Change(ConfigChangeKind.AddLearner, 3, "http://c");

        Assert.Equal(StoreError.FeatureLevelUnsupported, Finalize(Next));
        Assert.StartsWith("member 3 has never started", CheckMembers(), StringComparison.Ordinal);
    }

    [Fact]
    public void An_unreachable_member_prevents_a_finalization() =>
        Assert.StartsWith("member m2 is unreachable", CheckMembers(new NodeId(2)), StringComparison.Ordinal);

    [Fact]
    public void A_member_that_was_rolled_back_unnoticed_stops_at_the_finalization_and_keeps_its_state()
    {
        var applied = machine.State.Applied;

        Assert.Throws<StateFormatException>(() => Finalize(Next));

        machine.Reopen();
        Assert.Equal((applied, FeatureLevels.Newest), (machine.State.Applied, machine.View.Cluster.FeatureLevel));
    }

    [Fact]
    public void Neither_a_repeated_incarnation_nor_a_lower_finalization_changes_the_level()
    {
        machine.Run(
            new()
            {
                Incarnation = new() { Value = 6, FeatureLevel = Next },
            }
        );

        Assert.Equal(StoreError.None, Finalize(0));
        Assert.Equal(FeatureLevels.Newest, machine.View.Cluster.FeatureLevel);
    }

    [Fact]
    public void The_etcd_version_follows_the_oldest_member_in_both_directions()
    {
        Publish(1, Next, etcdVersion: "3.10.1");
        Publish(2, Next, etcdVersion: "3.10.2");
        Assert.Equal("3.10.0", machine.View.Cluster.EtcdVersion);

        Publish(2, Next, etcdVersion: "3.7.1");
        Assert.Equal("3.7.0", machine.View.Cluster.EtcdVersion);
    }

    [Fact]
    public void A_primary_is_finalized_only_if_every_standby_reports_the_level()
    {
        SiteContact ready = new("b", new SourceInfo { Site = "b", FeatureLevel = Next }, Problem: null),
            behind = new("c", new SourceInfo { Site = "c", FeatureLevel = Next - 1 }, Problem: null),
            down = new("c", State: null, Problems.Of(ProblemReason.SourceUnreachable, "site c: no response"));

        Assert.Null(Finalization.CheckStandbys(new([ready]), Next));
        Assert.Contains("site c", Finalization.CheckStandbys(new([ready, behind]), Next), StringComparison.Ordinal);
        Assert.Contains("site c", Finalization.CheckStandbys(new([ready, down]), Next), StringComparison.Ordinal);
    }

    [Fact]
    public void A_snapshot_of_a_higher_level_is_rejected()
    {
        using var pinned = machine.View.Pin();
        var meta = EtcdBackend.Buckets(pinned).Single(bucket => bucket.Name == BackendKeys.Meta).Pairs.ToList();
        var index = meta.FindIndex(pair => pair.Key.Span.SequenceEqual(BackendKeys.FeatureLevel));
        meta[index] = new(meta[index].Key, BigEndian.GetBytes((ulong)Next));

        var error = Assert.Throws<BackendFormatException>(() =>
            StateRestore.Run(name => name == BackendKeys.Meta ? meta : [], RestoreOptions.Default, new MemoryEngine())
        );

        Assert.Contains($"feature level {Next}", error.Message, StringComparison.Ordinal);
    }

    string? CheckMembers(params NodeId[] unreachable) =>
        Finalization.CheckMembers(machine.View.Cluster, Next, unreachable);

    StoreError Finalize(uint level) => machine.Run(new() { Finalize = new() { FeatureLevel = level } }).Error;

    void Publish(ulong member, uint maxLevel, string etcdVersion = "3.7.1") =>
        machine.Run(
            new()
            {
                MemberAttributes = new()
                {
                    MemberId = member,
                    Name = $"m{member}",
                    EtcdVersion = etcdVersion,
                    MaxFeatureLevel = maxLevel,
                },
            }
        );
}
