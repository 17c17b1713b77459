using System.Buffers.Binary;
using Google.Protobuf;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Views;
using Xunit;

namespace Store.State.Tests;

public sealed class StateSizeTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_backend_is_measured_as_the_state_that_it_restores(bool markCompacted)
    {
        var machine = RandomHistory();
        using var view = machine.View.Pin();
        var pairs = EtcdBackend
            .Buckets(view)
            .ToDictionary(bucket => bucket.Name, bucket => bucket.Pairs.Select(pair => pair.Copy()).ToList());

        var size = StateSize.Of(name => pairs.GetValueOrDefault(name) ?? [], markCompacted);

        var engine = machine.Restored(markCompacted ? RestoreOptions.Default : new(0, MarkCompacted: false)).Engine;
        var restored = StateMachine.Open(engine, new() { NewClusterLevel = Protocol.FeatureLevels.Newest }).View;
        Assert.Equal(new StateSize(KeyAndLeaseBytes(restored), restored.LiveBytes), size);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_state_above_the_ceiling_is_measured_but_not_loaded(bool hasSavedIndex)
    {
        var machine = RandomHistory();
        if (hasSavedIndex)
            machine.Engine.Save(machine.View.SerializeIndex());
        var bytes = KeyAndLeaseBytes(machine.View);

        Assert.Throws<StateTooLargeException>(() =>
            StateMachine.Open(machine.Engine, new() { CeilingBytes = machine.View.UsedBytes / 2 })
        );
        Assert.Equal(bytes, StateSize.Of(machine.Engine).MemoryBytes);
    }

    [Fact]
    [Tier2]
    public void The_size_of_very_many_keys_is_estimated_from_a_sample()
    {
        const int Count = 700_000;
        var rows = Enumerable
            .Range(2, Count)
            .Select(revision =>
            {
                var pair = new Protocol.Mvccpb.KeyValue
                {
                    Key = Machine.Text($"/registry/pods/{revision:d7}"),
                    CreateRevision = revision,
                    ModRevision = revision,
                    Version = 1,
                };
                var key = new byte[17];
                BinaryPrimitives.WriteInt64BigEndian(key, revision);
                key[8] = (byte)'_';
                return new BackendPair(key, pair.ToByteArray());
            });

        var size = StateSize.Of(name => name == "key" ? rows : [], markCompacted: true, maxIndexBytes: 1 << 20);

        var exact = StateSize.Of(name => name == "key" ? rows : [], markCompacted: true, long.MaxValue);
        Assert.InRange((double)size.MemoryBytes / exact.MemoryBytes, 0.99, 1.01);
    }

    static long KeyAndLeaseBytes(StateView view) => view.ResidentBytes - ResidentCost.Total(0, 0, view.Auth.Bytes);

    static Machine RandomHistory()
    {
        var (machine, random) = (new Machine(), new Random(1));
        machine.Grant(1);
        for (var step = 1; step <= 500; step++)
        {
            var key = new string('k', 1 + random.Next(40));
            _ = random.Next(4) == 0 ? machine.Delete(key) : machine.Put(key, lease: random.Next(2));
        }
        machine.Put("last");
        var compacted = machine.View.Revision.Value;
        for (var step = 1; step <= 100; step++)
            _ = step % 4 == 0 ? machine.Delete(new('k', step % 40 + 1)) : machine.Put(new('k', step % 30 + 1));
        machine.Compact(compacted);
        machine.CompactAll();
        return machine;
    }
}
