using Store.State.Mvcc;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// The expected hashes are the output of <c>etcdctl endpoint hashkv</c> on etcd 3.5.30 after the same history.
/// </summary>
public sealed class HashKvTests
{
    static Machine CreateHistory()
    {
        var machine = new Machine();
        machine.Put("a", "1");
        machine.Put("a", "22");
        machine.Put("b", "xyz");
        machine.Delete("a");
        machine.Put("c", "");
        machine.Put("a", "again");
        machine.Put("b", "newer");
        return machine;
    }

    static uint Hash(Machine machine, long revision = 0) => machine.View.HashKv(new(revision)).Hash;

    [Fact]
    public void The_hash_of_an_empty_store_matches_etcd() => Assert.Equal(1084519789u, Hash(new()));

    [Fact]
    public void The_hash_of_a_history_matches_etcd()
    {
        var machine = CreateHistory();
        Assert.Equal(
            new HashResult(StoreError.None, 172779450u, new(-1), new(8), new(8)),
            machine.View.HashKv(default)
        );
        Assert.Equal(3649084488u, Hash(machine, revision: 5));
    }

    [Fact]
    public void A_hash_computation_can_be_canceled() =>
        Assert.Throws<OperationCanceledException>(() => CreateHistory().View.HashKvCancelable(default, () => true));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_hash_matches_etcd_before_and_after_physical_compaction(bool isPhysical)
    {
        var machine = CreateHistory();
        machine.Compact(5);
        if (isPhysical)
            machine.CompactAll();
        Assert.Equal(1172003288u, Hash(machine));
        Assert.Equal(2898115337u, Hash(machine, revision: 7));
        machine.Compact(6);
        if (isPhysical)
            machine.CompactAll();
        Assert.Equal(1172003288u, Hash(machine));
        machine.Delete("\0", "\0");
        Assert.Equal(692845934u, Hash(machine));
        machine.Put("z", "z");
        Assert.Equal(3118755982u, Hash(machine));
    }

    [Fact]
    public void The_hash_matches_etcd_when_compaction_leaves_no_keys()
    {
        var machine = new Machine();
        machine.Put("a", "1");
        machine.Put("b", "2");
        machine.Delete("a", "c");
        machine.Compact(3);
        Assert.Equal(3044120765u, Hash(machine, revision: 4));
        machine.Compact(4);
        using (var view = machine.View.Pin())
            Assert.Equal(842926332u, view.HashKvBefore(view.View.Compactions[^1]).Hash);
        machine.CompactAll();
        Assert.Equal(1084519789u, Hash(machine));
    }

    /// <summary>
    /// A client can compact at revision 0 if nothing has been compacted yet. Such a compaction removes no data.
    /// </summary>
    [Fact]
    public void After_a_compaction_at_revision_0_the_hash_of_revision_1_is_that_of_an_empty_store()
    {
        var machine = CreateHistory();
        machine.Compact(0);
        Assert.Equal(new HashResult(StoreError.None, 1084519789u, new(0), new(1), new(8)), machine.View.HashKv(new(1)));
    }

    [Fact]
    public void The_hash_before_a_compaction_is_available_until_its_rows_are_deleted()
    {
        var machine = CreateHistory();
        var (five, six) = (machine.View.HashKv(new(5)), machine.View.HashKv(new(6)));
        machine.Compact(5);
        machine.Compact(6);
        using (var view = machine.View.Pin())
        {
            machine.CompactAll();
            Assert.Equal([new(new(-1), new(5)), new(new(5), new(6))], view.View.Compactions);
            Assert.Equal(five, view.HashKvBefore(view.View.Compactions[0]));
            Assert.NotEqual(six.Hash, view.HashKvBefore(view.View.Compactions[1]).Hash);
            Assert.Equal(
                five with
                {
                    Compacted = new(-1),
                    Hash = six.Hash,
                    HashRevision = new(6),
                },
                view.HashKvBefore(new(new(-1), new(6)))
            );
        }
        Assert.Empty(machine.View.Compactions);
    }

    [Fact]
    public void Compacted_and_future_revisions_are_rejected()
    {
        var machine = CreateHistory();
        machine.Compact(5);
        Assert.Equal(StoreError.Compacted, machine.View.HashKv(new(4)).Error);
        Assert.Equal(StoreError.FutureRevision, machine.View.HashKv(new(9)).Error);
    }
}
