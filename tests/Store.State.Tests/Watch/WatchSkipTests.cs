using Store.State.Mvcc;
using Store.State.Watch;
using Xunit;

namespace Store.State.Tests;

/// <summary>Tests watchers whose events are on disk, among the events of other ranges.</summary>
public sealed class WatchSkipTests
{
    readonly Machine machine = new(new() { ValueCacheBytes = 512 << 10, EventTailBytes = 1 << 10 });
    readonly WatchHub hub = new(Revision.Initial);
    readonly WatchStream stream;
    readonly List<WatchReply> replies = [];

    public WatchSkipTests() => stream = new(hub, new() { MaxBatchRevisions = 3 }, () => { });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_quiet_range_reports_progress_without_reading_the_disk(bool resumes)
    {
        var start = machine.Put("quiet/a").Revision.Next;
        if (!resumes)
            Create(WatchClient.Range("quiet/", "quiet0"));
        WriteElsewhere(100);
        if (resumes)
            Create(WatchClient.Range("quiet/", "quiet0", start.Value));
        hub.Publish(machine.View.Revision, machine.View.Events);
        stream.RequestProgress();

        Assert.Equal(0, Drain());
        Assert.Equal((WatchReplyKind.Progress, machine.View.Revision), (replies[^1].Kind, replies[^1].Revision));
    }

    [Fact]
    public void A_deletion_that_was_compacted_cancels_the_watcher()
    {
        machine.Put("quiet/a");
        var deleted = machine.Delete("quiet/a").Revision;
        WriteElsewhere(100);
        machine.Compact(50);
        machine.CompactAll();
        Create(WatchClient.Range("quiet/", "quiet0", deleted.Value));

        Drain();
        Assert.Equal(WatchReplyKind.Compacted, replies[^1].Kind);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Skipping_loses_no_event(int seed)
    {
        var random = new Random(seed);
        var changes = new List<(long Revision, string Key)>();
        var watchers = new List<(string Prefix, long Start)>();
        for (var step = 0; step < 300; step++)
        {
            var (key, before) = ($"{random.Next(4)}/{random.Next(3)}", machine.View.Revision);
            var revision = (random.Next(3) == 0 ? machine.Delete(key) : machine.Put(key)).Revision;
            if (revision > before)
                changes.Add((revision.Value, key));
            WriteElsewhere(random.Next(8));
            if (random.Next(10) == 0)
            {
                watchers.Add((key[..2], random.NextInt64(1, revision.Value + 20)));
                Create(WatchClient.Range(key[..2], key[0] + "0", watchers[^1].Start, id: watchers.Count));
            }
            if (random.Next(5) == 0)
                Drain(maxPulls: random.Next(1, 20));
        }
        Drain();

        foreach (var (index, (prefix, start)) in watchers.Index())
            Assert.Equal(
                changes
                    .Where(change =>
                        change.Revision >= start && change.Key.StartsWith(prefix, StringComparison.Ordinal)
                    )
                    .Select(change => change.Revision),
                replies
                    .Where(reply => reply.WatchId == index + 1)
                    .SelectMany(reply => reply.Events ?? [], (_, change) => change.Stored.Id.Main.Value)
            );
    }

    void WriteElsewhere(int revisions)
    {
        for (var count = 0; count < revisions; count++)
            machine.Put("other");
    }

    void Create(WatchSpec spec)
    {
        hub.Publish(machine.View.Revision, machine.View.Events);
        stream.Create(spec);
        stream.Advance();
    }

    /// <summary>Pulls until the stream is idle, and returns how many pulls read from disk.</summary>
    int Drain(int maxPulls = 10_000)
    {
        var (history, diskReads) = (machine.View.Events, 0);
        hub.Publish(machine.View.Revision, history);
        for (var more = true; more && maxPulls-- > 0; )
        {
            stream.Advance();
            stream.SkipUnchanged(history);
            diskReads += stream.ReadsDisk(history) ? 1 : 0;
            more = stream.Pull(history, replies);
        }
        return diskReads;
    }
}
