using System.Text;
using Store.State.Mvcc;
using Store.State.Watch;
using Xunit;

namespace Store.State.Tests;

[Tier2]
public sealed class WatchHubTests
{
    readonly ModelHistory history = new();
    readonly WatchHub hub = new(Revision.Initial);

    /// <summary>
    /// Matching every key against every watcher would take minutes, during which no watch gets events.
    /// </summary>
    [Fact(Timeout = 30_000)]
    public async Task A_large_revision_with_many_overlapping_watchers_marks_only_streams_within_its_keys()
    {
        var hostile = Enumerable.Range(0, 50_000).Select(i => Open("k", $"l{i}")).ToList();
        WatchStream[] inside = [Open("k49999", ""), Open("k4", "k5"), Open("a", "\0")];
        WatchStream[] outside = [Open("j", "k"), Open("k50000", ""), Open("l", "\0")];
        history.Write([.. Enumerable.Range(0, 50_000).Select(i => ($"k{i:00000}", (string?)"v"))]);

        await Task.Run(() => hub.Publish(history.Revision, history), TestContext.Current.CancellationToken);

        Assert.All([.. hostile, .. inside], stream => Assert.Equal(history.Revision, stream.Marked));
        Assert.All(outside, stream => Assert.Equal(Revision.None, stream.Marked));
    }

    WatchStream Open(string key, string end)
    {
        var stream = new WatchStream(hub, WatchLimits.Default, () => { });
        stream.Create(new(WatchRange.Create(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(end)), 0, 0));
        stream.Advance();
        return stream;
    }
}
