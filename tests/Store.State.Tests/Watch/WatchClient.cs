using System.Text;
using Store.State.Watch;
using Xunit;

namespace Store.State.Tests;

/// <summary>
/// Drives one watch stream as the server does. The stream is polled only if it was signaled, has pending requests, or
/// reported that more data is available.
/// </summary>
sealed class WatchClient
{
    readonly WatchHub hub;
    readonly IEventHistory history;
    readonly WatchStream stream;
    readonly List<Action<WatchStream>> requests = [];
    bool more;

    public WatchClient(WatchHub hub, IEventHistory history, WatchLimits? limits = null)
    {
        (this.hub, this.history) = (hub, history);
        stream = new(hub, limits ?? WatchLimits.Default, () => Wakes++);
    }

    /// <summary>Whether the stream skips revisions that did not change its keys.</summary>
    public bool Skips { get; init; }

    public int Wakes { get; private set; }

    int wakesSeen;

    public List<WatchReply> Received { get; } = [];

    public bool HasWork => more || requests.Count > 0 || Wakes > wakesSeen;

    public void Create(WatchSpec spec) => requests.Add(stream => stream.Create(spec));

    public void Cancel(long id) => requests.Add(stream => stream.Cancel(id));

    public void RequestProgress() => requests.Add(stream => stream.RequestProgress());

    public void TickProgress()
    {
        stream.TickProgress();
        more = true;
    }

    /// <summary>Polls the stream once and returns the new responses.</summary>
    public List<WatchReply> Poll()
    {
        var responses = new List<WatchReply>();
        if (!HasWork)
            return responses;
        wakesSeen = Wakes;
        foreach (var request in requests)
            request(stream);
        requests.Clear();
        stream.Advance();
        if (Skips)
            stream.SkipUnchanged(history);
        more = stream.Pull(history, responses);
        Received.AddRange(responses);
        return responses;
    }

    /// <summary>Polls the stream until it has no more work.</summary>
    public List<WatchReply> Drain()
    {
        var responses = new List<WatchReply>();
        for (var iterations = 0; HasWork; iterations++)
        {
            Assert.True(iterations < 100_000, "the stream never became idle");
            responses.AddRange(Poll());
        }
        return responses;
    }

    public void Close() => stream.Close();

    public static WatchSpec Key(string key, long start = 0, long id = 0) =>
        new(WatchRange.Create(Encoding.UTF8.GetBytes(key), []), start, id);

    public static WatchSpec Range(string from, string end, long start = 0, long id = 0) =>
        new(WatchRange.Create(Encoding.UTF8.GetBytes(from), Encoding.UTF8.GetBytes(end)), start, id);

    public static string Format(IEnumerable<WatchReply> responses) => string.Join("; ", responses.Select(Format));

    /// <summary>Formats a response, for example as "0 events@5 a=1@5,b=2@5" or "-1 progress@7".</summary>
    public static string Format(WatchReply response)
    {
        var text = $"{response.WatchId} {response.Kind.ToString().ToLowerInvariant()}@{response.Revision}";
        if (response.Kind == WatchReplyKind.Rejected)
            text += $" {response.Rejection}";
        if (response.Kind == WatchReplyKind.Compacted)
            text += $" {response.CompactRevision}";
        if (response.Events is { } events)
            text +=
                " "
                + string.Join(
                    ',',
                    events.Select(change =>
                        Encoding.UTF8.GetString(change.Stored.KeyValue.Span)
                        + (
                            response.WithPrevious && change.Previous is { } previous
                                ? $"<{Encoding.UTF8.GetString(previous.Span)}"
                                : ""
                        )
                    )
                );
        return text;
    }
}
