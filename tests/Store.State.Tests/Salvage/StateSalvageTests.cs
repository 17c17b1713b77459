using Store.Protocol.Replicated;
using Store.Raft;
using Xunit;

namespace Store.State.Tests;

public sealed class StateSalvageTests
{
    readonly Machine machine = new();

    public StateSalvageTests()
    {
        machine.Change(ConfigChangeKind.AddVoter, 1);
        machine.Put("old");
    }

    [Fact]
    public void A_disk_alarm_whose_clearing_may_be_unreadable_does_not_reject_replayed_writes()
    {
        machine.Run(
            new()
            {
                DiskSpace = new() { MemberId = 1, Level = DiskLevel.Full },
            }
        );

        var salvage = ReplayPut(new(Table.Meta, MetaKeys.RevisionTime(new(1)), null, 0));

        Assert.False(salvage.Losses.IsEmpty);
        Assert.Equal(2, salvage.View.KeyCount);
        Assert.Equal("new", Assert.Single(salvage.Losses.UnverifiedKeys).ToStringUtf8());
    }

    [Fact]
    public void Unreadable_revision_timestamps_do_not_count_as_data_loss() =>
        Assert.True(
            ReplayPut(new(Table.Meta, MetaKeys.RevisionTime(new(1)), MetaKeys.RevisionTime(new(9)), 0)).Losses.IsEmpty
        );

    StateSalvage ReplayPut(UnreadableRange unreadable)
    {
        var put = Machine.Entry(machine.State.Applied.Value + 1, new() { Put = new() { Key = Machine.Text("new") } });
        return new(
            new Tables(machine.Engine, [unreadable]),
            new([put], put.Index, IsEndKnown: true),
            new MemoryEngine()
        );
    }

    sealed record Tables(MemoryEngine Engine, IReadOnlyList<UnreadableRange> Unreadable) : ISalvagedTables
    {
        public bool HasFileList => true;

        public IEnumerable<SalvagedRecord> Scan(Table table) =>
            Engine.Scan(table, default, null).Select(row => new SalvagedRecord(row.Key, row.Value, Sequence: 1));

        public IEnumerable<byte[]> Saved() => [];
    }
}
