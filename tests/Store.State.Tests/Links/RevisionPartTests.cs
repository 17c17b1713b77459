using Store.Protocol;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.State.Engine;
using Store.State.Links;
using Store.State.Mvcc;
using Xunit;
using static Testing.State.Operations;

namespace Store.State.Tests;

/// <summary>Revisions that a standby receives in several batches.</summary>
public sealed class RevisionPartTests
{
    const int PullBytes = 400;

    readonly PullRequest request = new() { WithMetadata = true };
    KeySpan? keys;

    [Fact]
    public void A_standby_shows_a_revision_only_when_it_has_all_parts_although_it_restarts()
    {
        var (source, standby) = Pair(FeatureLevels.LargeState);
        source.Machine.Put("first");
        var before = source.Machine.Dump();
        source.Machine.Delete("k/", "k0");
        source.Machine.Put("last");

        Assert.Null(Pull(source, standby).Batch.Part);
        var parts = 1;
        for (; Pull(source, standby).Resume is not null; parts++)
            Assert.Equal(before, standby.Machine.Dump());
        Assert.Null(Pull(source, standby).Batch.Part);

        Assert.InRange(parts, 3, 10);
        Assert.Equal(source.Machine.Events(2), standby.Machine.Events(2));
        Assert.Equal(source.Machine.View.Revision.Value, standby.Link.Progress.Revision);
        Assert.Empty(PartsOf(standby));
    }

    [Fact]
    public void A_failover_discards_an_unfinished_revision()
    {
        var (source, standby) = Pair(FeatureLevels.LargeState);
        var before = source.Machine.Dump();
        source.Machine.Delete("k/", "k0");
        Pull(source, standby);
        Assert.NotEmpty(PartsOf(standby));

        Assert.Equal(StoreError.None, standby.FailOver());

        Assert.Equal(before, standby.Machine.Dump());
        Assert.Empty(PartsOf(standby));
    }

    [Fact]
    public void A_source_sends_whole_revisions_until_its_upgrade_is_finalized()
    {
        var (source, standby) = Pair(FeatureLevels.First);
        source.Machine.Delete("k/", "k0");
        Assert.Null(Pull(source, standby).Batch.Part);
        Assert.Equal(source.Machine.Dump(), standby.Machine.Dump());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_copy_divides_revisions_from_which_compaction_has_removed_changes(bool isStaged)
    {
        var (source, standby) = Pair(FeatureLevels.LargeState);
        source.Machine.Delete("k/000010", "k/000013");
        source.Machine.Put("k/000000");
        source.Machine.Compact(source.Machine.View.Revision.Value);
        source.Machine.Delete("k/000020", "k0");
        if (!isStaged)
            standby = new SiteMachine("c", AtLevel(FeatureLevels.LargeState));
        Apply(
            standby,
            new()
            {
                BeginCopy = new() { Source = source.State, IsStaged = isStaged },
            }
        );
        using var pinned = source.Machine.View.Pin();
        var batches = ChangeReader.Open(pinned, Lineage.IdentityOf(source.State))!.Copy(PullBytes).ToList();

        batches.ForEach(batch => Write(standby, batch));
        while (standby.Link.IsInstalling)
            Apply(standby, new() { Install = true });

        Assert.Equal(2, batches.Count(batch => batch.Part is { IsLast: true }));
        Assert.Equal(source.Machine.View.HashKv(default), standby.Machine.View.HashKv(default));
        Assert.Equal(source.Machine.Dump(), standby.Machine.Dump());
    }

    static Machine AtLevel(uint level)
    {
        var machine = new Machine();
        machine.Run(
            new()
            {
                Incarnation = new() { Value = SiteMachine.NewEpoch().Id, FeatureLevel = level },
            }
        );
        return machine;
    }

    static IEnumerable<EngineRow> PartsOf(SiteMachine site) =>
        site.Machine.Engine.Scan(Table.Meta, MetaKeys.RevisionParts, MetaKeys.EndOf(MetaKeys.RevisionParts));

    static void Apply(SiteMachine standby, LinkStep step)
    {
        var error = standby.Step(step);
        for (; error == StoreError.SlicesRemain; error = standby.Machine.Run(new() { NextSlice = new() }).Error)
        {
            standby.Machine.Reopen();
            Assert.Equal(StoreError.KeysLocked, standby.Machine.Range("k/000020").Error);
        }
        Assert.Equal(StoreError.None, error);
        standby.Machine.Reopen();
    }

    (SiteMachine Source, SiteMachine Standby) Pair(uint level)
    {
        var source = SiteMachine.Primary("a", AtLevel(level));
        source.Machine.Run(new() { Txn = Txn(Keys("k/", 40).Select(Put)) });
        var standby = new SiteMachine("b", AtLevel(level));
        source.CopySteps(isStaged: false).ForEach(step => Apply(standby, step));
        request.AfterRevision = standby.Link.Progress.Revision;
        return (source, standby);
    }

    PullResponse Pull(SiteMachine source, SiteMachine standby)
    {
        using var pinned = source.Machine.View.Pin();
        var reader = ChangeReader.Open(pinned, standby.Link.Link.Identity)!;
        Assert.Equal(StoreError.None, reader.Pull(request, nowMs: 0, out var response, PullBytes));
        Write(standby, response.Batch);
        request.AfterRevision = Math.Max(request.AfterRevision, response.Batch.Revision);
        request.Resume = response.Resume;
        return response;
    }

    void Write(SiteMachine standby, ChangeBatch batch)
    {
        const int MaxBytes = 130;
        var steps = batch.Part is null
            ? BatchSplitter.SplitForStandby(batch, MaxBytes, sliceKeys: 0)
            : BatchSplitter.SplitPart(batch, MaxBytes, sliceKeys: 3, ref keys);
        foreach (var step in steps)
            Apply(standby, step);
    }
}
