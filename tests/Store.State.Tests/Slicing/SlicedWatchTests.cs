using Store.Protocol.Replicated;
using Store.State.Mvcc;
using Store.State.Watch;
using Xunit;

namespace Store.State.Tests;

public sealed class SlicedWatchTests
{
    const long Sliced = 12;

    readonly Machine machine = new();
    readonly WatchHub hub = new(Revision.Initial);

    public SlicedWatchTests()
    {
        for (var i = 0; i < 10; i++)
            machine.Put($"a{i}");
        Publish();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Watchers_of_the_keys_get_the_whole_revision_at_once_and_others_do_not_wait(bool skips)
    {
        // The first slice does not reach the key of the second watcher.
        var (all, last, other) = (Watch("a", "b", skips), Watch("a9", "", skips), Watch("b", "c", skips));
        StartDeletion();
        machine.Put("b");
        machine.Put("a0");
        Publish();
        var late = Watch("a", "b", skips, start: Sliced - 1);
        all.RequestProgress();

        Assert.Equal(
            [
                [Sliced + 1],
            ],
            Revisions(other.Drain())
        );
        Assert.Empty(all.Drain());
        Assert.Empty(last.Drain());
        Assert.Equal(
            [
                [Sliced - 1],
            ],
            Revisions(late.Received)
        );

        machine.State.FinishSlices();
        Publish();

        long[] whole = [.. Enumerable.Repeat(Sliced, 10), Sliced + 2];
        Assert.Equal([whole], Revisions(all.Drain()));
        Assert.Equal(WatchReplyKind.Progress, all.Received[^1].Kind);
        Assert.Equal([whole], Revisions(late.Drain()));
        Assert.Equal(
            [
                [Sliced],
            ],
            Revisions(last.Drain())
        );
    }

    [Fact]
    public void A_watcher_that_starts_after_the_revision_does_not_wait()
    {
        StartDeletion();
        var client = Watch("a", "b", skips: true);
        machine.Put("a0");
        Publish();

        Assert.Equal(
            [
                [Sliced + 1],
            ],
            Revisions(client.Drain())
        );
    }

    [Fact]
    public void The_events_of_a_replaced_state_stay_incomplete()
    {
        StartDeletion();
        var installed = new Machine(engine: machine.Engine.Fork());
        installed.State.FinishSlices();

        machine.State.ReplaceWith(installed.State);

        Assert.Equal(Sliced, machine.View.Events.Incomplete?.Revision.Value);
    }

    void StartDeletion()
    {
        var delete = new Command
        {
            SliceKeys = 2,
            DeleteRange = new() { Key = Machine.Text("a"), RangeEnd = Machine.Text("b") },
        };
        Assert.Equal(StoreError.SlicesRemain, machine.Run(delete).Error);
        Publish();
    }

    WatchClient Watch(string key, string end, bool skips, long start = 0)
    {
        var client = new WatchClient(hub, machine.View.Events) { Skips = skips };
        client.Create(WatchClient.Range(key, end, start));
        client.Drain();
        return client;
    }

    void Publish() => hub.Publish(machine.View.Revision, machine.View.Events);

    static long[][] Revisions(List<WatchReply> replies) =>
        [
            .. replies
                .Where(reply => reply.Kind == WatchReplyKind.Events)
                .Select(reply => reply.Events!.Select(change => change.Stored.Id.Main.Value).ToArray()),
        ];
}
