using Store.Protocol.Mvccpb;
using Store.State.Watch;
using Xunit;
using static Testing.State.Operations;

namespace Store.State.Tests;

public sealed class LargeRevisionTests
{
    const int KeyCount = LargeRevision.MinEvents + 1_000;

    readonly Machine machine = new(new() { ValueCacheBytes = 0 });
    readonly WatchHub hub;

    public LargeRevisionTests()
    {
        foreach (var keys in Keys("k/", KeyCount).Chunk(1_000))
            machine.Run(new() { Txn = Txn(keys.Select(Put)) });
        hub = new(machine.View.Revision);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_watcher_gets_its_events_in_one_response_that_is_read_while_it_is_sent(bool catchesUp)
    {
        var start = machine.View.Revision.Next.Value;
        var client = new WatchClient(hub, machine.View.Events);
        client.Create(WatchClient.Range("k", "l", start, id: 1) with { PrevKv = true });
        client.Create(WatchClient.Key("k/004500", start, id: 2));
        client.Create(WatchClient.Range("k", "l", start, id: 3) with { Filter = WatchFilter.NoDelete });
        client.Create(WatchClient.Range("k", "l", start + 2, id: 4));
        client.Create(WatchClient.Key("other", start, id: 5));
        if (!catchesUp)
            client.Drain();
        machine.Put("k");
        DeleteAll();
        machine.Put("k");
        hub.Publish(machine.View.Revision, machine.View.Events);

        var replies = client
            .Drain()
            .Where(reply => reply.Kind == WatchReplyKind.Events)
            .ToLookup(reply => reply.WatchId, reply => reply.Events!);

        Assert.Equal([1, KeyCount + 1, 1], replies[1].Select(events => events.Count));
        var all = Assert.IsType<LazyList<WatchEvent>>(replies[1].ElementAt(1));
        Assert.Equal(
            Keys("k/", KeyCount),
            all.Skip(1).Select(change => KeyValue.Parser.ParseFrom(change.ReadPrevious().Span).Key)
        );
        Assert.Equal("k/004500"u8, Assert.Single(Assert.Single(replies[2])).Stored.Key.Span);
        Assert.Equal([1, 1, 1], replies[3].Select(events => events.Count));
        Assert.Equal(start + 2, Assert.Single(Assert.Single(replies[4])).Stored.Id.Main.Value);
        Assert.Empty(replies[5]);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_compaction_during_the_response_is_an_error_instead_of_a_gap(bool withPrevious, int revisionsLater)
    {
        var client = new WatchClient(hub, machine.View.Events);
        client.Create(WatchClient.Range("k/", "k0") with { PrevKv = withPrevious });
        client.Drain();
        DeleteAll();
        var revision = machine.View.Revision.Value;
        machine.Put("other");
        hub.Publish(machine.View.Revision, machine.View.Events);
        using var events = Assert.Single(client.Drain()).Events!.GetEnumerator();
        Assert.True(events.MoveNext());

        machine.Compact(revision + revisionsLater);
        machine.CompactAll(maxRows: 10_000);

        Assert.Throws<EventsLostException>(() =>
        {
            while (events.MoveNext())
                Assert.Equal(withPrevious, events.Current.Previous is not null);
        });
    }

    void DeleteAll()
    {
        machine.Run(new() { SliceKeys = 2_000, Txn = Txn([Put(Machine.Text("k-new")), DeletePrefix("k/")]) });
        machine.State.FinishSlices();
    }
}
