using Store.Protocol.Replicated;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.State.Salvage;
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

        var salvage = ReplayPut(isRepaired: true);

        Assert.Null(salvage.Losses.UnverifiedKeys);
        Assert.Equal(2, salvage.View.KeyCount);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_result_is_complete_only_if_the_database_needed_no_repair(bool isRepaired) =>
        Assert.Equal(!isRepaired, ReplayPut(isRepaired).Losses.IsEmpty);

    [Fact]
    public void The_rows_that_were_trimmed_for_one_tenant_do_not_count_as_data_loss()
    {
        var source = WithTenants();
        var stored = source.StoredRows;
        source.Run(
            new()
            {
                Trim = new()
                {
                    Keyspace = source.Tenant("a").Id,
                    Revision = source.View.Revision.Value,
                    Compact = true,
                },
            }
        );
        source.CompactAll();
        Assert.True(source.StoredRows < stored);

        var (salvage, restored) = Salvage(source);

        Assert.True(salvage.Losses.IsEmpty);
        Assert.Equal(source.Dump(), restored.Dump());
        Assert.Equal(source.Usage("a").Bytes, restored.Usage("a").Bytes);
    }

    [Fact]
    public void A_tenants_key_is_not_reported_as_verified_if_a_lost_row_overwrote_it()
    {
        var source = WithTenants();
        var lost = source.View.Revision.Next;
        source.PutAs("a", "key", bytes: 9);
        source.PutAs("b", "key");
        Lose(source, Table.Revisions, Row.EngineKey(new(lost, 0)));

        var (salvage, restored) = Salvage(source, isRepaired: true);

        Assert.Null(salvage.Losses.UnverifiedKeys);
        Assert.Equal(1, restored.RangeAs("a").Count);
    }

    [Fact]
    public void A_tenant_survives_the_loss_of_its_role_and_of_the_catalog()
    {
        var source = WithTenants();
        byte[][] keys = [MetaKeys.Role(source.Tenant("a").Role), MetaKeys.TenantCatalog];
        Array.ForEach(keys, key => Lose(source, Table.Meta, key));

        var (salvage, restored) = Salvage(source, isRepaired: true);

        Assert.True(salvage.Losses.UsesRepairedDatabase);
        Assert.Equal(1, restored.RangeAs("a").Count);
        Assert.Equal(StoreError.None, restored.Create("c"));
        Assert.Equal(3u, restored.Tenant("c").Id);
    }

    [Fact]
    public void The_rows_that_a_sliced_command_has_yet_to_write_do_not_count_as_data_loss()
    {
        PutKeys("v");
        var txn = new Command { SliceKeys = 2, Txn = new() };
        txn.Txn.Success.Add([
            new()
            {
                RequestDeleteRange = new() { Key = Machine.Text("a"), RangeEnd = Machine.Text("b") },
            },
            new() { RequestPut = new() { Key = Machine.Text("new") } },
        ]);
        Assert.Equal(StoreError.SlicesRemain, machine.Run(txn).Error);

        var (salvage, restored) = Salvage(machine);

        Assert.True(salvage.Losses.IsEmpty);
        Assert.Equal("new= old=v", restored.Dump());
    }

    [Fact]
    public void A_running_restore_whose_history_is_damaged_is_abandoned_and_reported()
    {
        PutKeys("first");
        var before = machine.View.Revision;
        PutKeys("second");
        var lost = machine.Put("old", "again").Revision;
        machine.Put("old", "last");
        var restore = new Restore
        {
            Key = Machine.Text("a"),
            RangeEnd = Machine.Text("b"),
            ToRevision = before.Value,
            DeleteNew = true,
        };
        Assert.Equal(StoreError.SlicesRemain, machine.Run(new() { SliceKeys = 2, Restore = restore }).Error);
        Lose(machine, Table.Revisions, Row.EngineKey(new(lost, 0)));

        var (salvage, restored) = Salvage(machine, isRepaired: true);

        Assert.Equal(machine.Dump(), restored.Dump());
        Assert.Null(salvage.Losses.UnverifiedKeys);
    }

    [Fact]
    public void An_inexact_replay_applies_a_command_that_was_locked_only_once()
    {
        PutKeys("v");
        var put = ReplicaTrio.Put(requestId: 7, "a9");
        var delete = new Command
        {
            SliceKeys = 2,
            DeleteRange = new() { Key = Machine.Text("a"), RangeEnd = Machine.Text("b") },
        };
        Command[] commands = [delete, put, .. Enumerable.Repeat(new Command { NextSlice = new() }, 5), put];
        var entries = commands.Select((each, i) => Machine.Entry(machine.State.Applied.Value + 1 + (ulong)i, each));
        var log = new SalvagedLog([.. entries], entries.Last().Index, IsEndKnown: true);
        var database = new SalvagedDatabase(machine.Engine, IsRepaired: true);

        var salvage = new StateSalvage(database, log, new MemoryEngine());

        Assert.Equal(machine.View.Revision.Value + 2, salvage.View.Revision.Value);
    }

    void PutKeys(string value)
    {
        for (var i = 0; i < 10; i++)
            machine.Put($"a{i}", value);
    }

    static Machine WithTenants()
    {
        var source = TenantSteps.Start();
        source.Change(ConfigChangeKind.AddVoter, 1);
        source.Create("a");
        source.Create("b");
        for (var i = 0; i < 6; i++)
            source.PutAs(i % 2 == 0 ? "a" : "b", "key");
        return source;
    }

    static void Lose(Machine source, Table table, byte[] key)
    {
        var batch = new EngineBatch();
        batch.Delete(table, key);
        source.Engine.Write(batch);
    }

    static (StateSalvage Salvage, Machine Restored) Salvage(Machine source, bool isRepaired = false)
    {
        var log = new SalvagedLog([], source.State.Applied, IsEndKnown: true);
        var salvage = new StateSalvage(new SalvagedDatabase(source.Engine, isRepaired), log, new MemoryEngine());
        using var pinned = salvage.View.Pin();
        var engine = new MemoryEngine();
        StateRestore.Run(
            bucket => StateSalvage.Read(pinned, bucket),
            new(0, MarkCompacted: !salvage.Losses.IsEmpty),
            engine
        );
        return (salvage, new(engine: engine));
    }

    StateSalvage ReplayPut(bool isRepaired)
    {
        var put = Machine.Entry(machine.State.Applied.Value + 1, new() { Put = new() { Key = Machine.Text("new") } });
        return new(
            new SalvagedDatabase(machine.Engine, isRepaired),
            new([put], put.Index, IsEndKnown: true),
            new MemoryEngine()
        );
    }
}
