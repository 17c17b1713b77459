using Store.Protocol.Replicated;
using Store.Protocol.Tenants;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Xunit;
using static Store.State.Mvcc.RevisionLimits;

namespace Store.State.Tests;

public sealed class SourceRevisionTests
{
    const long Hostile = 4_611_686_018_427_000_000;

    readonly Machine machine = TenantSteps.Start();

    public SourceRevisionTests()
    {
        machine.Create("shop");
        machine.Create("blog");
    }

    long Now => machine.View.Revision.Value;

    [Theory]
    [InlineData(DefaultMaxSource + 1)]
    [InlineData(Hostile)]
    [InlineData(long.MaxValue)]
    public void An_implausible_source_is_rejected_before_anything_changes(long revision)
    {
        AssertRejected(() => machine.BeginOperation("shop", TenantState.Importing, revision));
        AssertRejected(() => StartMove("shop", revision));
        AssertRejected(() => StartMove("new", revision));
    }

    [Fact]
    public void A_source_cannot_send_an_implausible_revision_after_it_has_announced_another()
    {
        machine.BeginOperation("shop", TenantState.Importing, sourceRevision: 5);
        StartMove("blog", revision: 5);
        var step = new LinkStep
        {
            Tenant = machine.Tenant("blog").Id,
            Sequence = 1,
            Batch = new() { Revision = Hostile },
        };

        AssertRejected(() => machine.WriteBatch("shop", new() { AboveRevision = Hostile }));
        AssertRejected(() => machine.Replicate(new() { Step = step }));
    }

    [Fact]
    public void Repeated_imports_do_not_add_up_beyond_the_limit()
    {
        Import(DefaultMaxSource);
        var first = Now;

        for (var i = 0; i < 10; i++)
            Import(Now);

        Assert.Equal(first + 20, Now);
        AssertRejected(() => machine.BeginOperation("shop", TenantState.Importing, Now + 1));
    }

    [Fact]
    public void Snapshots_and_exports_at_the_highest_configurable_revision_can_be_restored_repeatedly()
    {
        machine.Manage(new() { Configure = new() { MaxSourceRevision = long.MaxValue } });
        AssertRejected(() => machine.BeginOperation("shop", TenantState.Importing, MaxTarget + 1));
        Import(MaxTarget);
        machine.PutAs("blog", "a", bytes: 0);

        var restored = machine.Restored().Restored();

        Assert.Equal(StoreError.None, restored.PutAs("blog", "b", bytes: 0));
        Assert.Equal("a= b=", restored.Restored(exported: "blog").Dump());
    }

    [Fact]
    public void A_restore_must_leave_room_for_later_writes_and_restores()
    {
        var above = RestoreOptions.Default with { AboveRevision = MaxTarget };

        Assert.Throws<BackendFormatException>(() => machine.Restored(new(Hostile, MarkCompacted: true)));
        Assert.Throws<BackendFormatException>(() => machine.Restored(above));
    }

    [Fact]
    public void A_snapshot_of_etcd_must_leave_room_even_if_its_revision_is_kept()
    {
        BackendPair[] rows = [new(BackendKeys.Revision(RowId.FirstOf(Hostile)), Array.Empty<byte>())];
        var options = new RestoreOptions(BumpRevision: 0, MarkCompacted: true);

        Assert.Throws<BackendFormatException>(() =>
            StateRestore.Run(name => name == BackendKeys.Key ? rows : [], options, new MemoryEngine())
        );
    }

    void Import(long revision)
    {
        Assert.Equal(StoreError.None, machine.BeginOperation("shop", TenantState.Importing, revision));
        Assert.Equal(StoreError.None, machine.WriteBatch("shop", new() { AboveRevision = revision }));
        Assert.Equal(StoreError.None, machine.EndOperation("shop"));
        Assert.True(Now > revision + 1);
    }

    StoreError StartMove(string tenant, long revision)
    {
        var link = new CreateLink { Tenant = tenant, SourceRevision = revision };
        return machine.Replicate(new() { Create = link });
    }

    void AssertRejected(Func<StoreError> change)
    {
        var before = (Now, machine.View.StateHash);
        Assert.Equal(StoreError.SourceRevisionTooHigh, change());
        Assert.Equal(before, (Now, machine.View.StateHash));
    }
}
