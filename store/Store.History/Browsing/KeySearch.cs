using System.Text;
using System.Text.Unicode;
using Google.Protobuf;
using Store.Protocol.History;
using Store.State.History;
using Store.State.Keyspaces;
using Store.State.Mvcc;

namespace Store.History.Browsing;

/// <summary>Finds one page of the keys whose name contains a text. It reads only the index, in short steps.</summary>
/// <param name="readable">The parts of the requested range that the caller may read, in key order.</param>
sealed class KeySearch(HistoryReader reader, SearchRequest request, IEnumerable<KeySpan> readable)
{
    public const int MaxTextBytes = 256;

    /// <summary>The work after which a page ends, even without a match. A short key counts as one.</summary>
    public const int PageWork = 200_000;

    const int DefaultLimit = 100,
        MaxLimit = 1_000,
        MaxPageBytes = 256 << 10,
        StepWork = 10_000,
        BatchKeys = 256;

    readonly Queue<KeySpan> spans = new(readable);
    readonly long limit = request.Limit <= 0 ? DefaultLimit : Math.Min(request.Limit, MaxLimit);
    readonly string? text = Utf8.IsValid(request.Text.Span) ? request.Text.ToStringUtf8() : null;

    /// <summary>The last key that was examined in the first of <see cref="spans"/>.</summary>
    byte[]? examined;
    long work;
    int foundBytes;

    public SearchResponse Response { get; } = new();

    bool IsFull => Response.Keys.Count == limit || foundBytes >= MaxPageBytes || work >= PageWork;

    /// <summary>Examines the next keys. Returns <c>false</c> when the page is complete.</summary>
    public bool Step()
    {
        var end = work + StepWork;
        while (work < end && spans.TryPeek(out var span))
        {
            ReadOnlySpan<byte> from = examined is null ? span.From.Span : [.. examined, 0];
            var batch = reader.Histories(from, span.RangeEnd.Span, after: 0, BatchKeys);
            work++;
            foreach (var history in batch)
            {
                if (!Examine(history))
                    return false;
                if (work >= end)
                    return true;
            }
            if (batch.Count < BatchKeys)
            {
                spans.Dequeue();
                examined = null;
            }
        }
        return spans.Count > 0;
    }

    /// <summary>
    /// Returns <c>false</c> if the next page starts at this key. That is always a key that the caller may see, because
    /// the response names it.
    /// </summary>
    bool Examine(in KeyHistory history)
    {
        var key = examined = history.Key;
        var isVisible = history.Exists || (request.WithDeleted && history.LastRevision > reader.Scope.Horizon);
        if (isVisible && IsFull)
        {
            Response.NextKey = UnsafeByteOperations.UnsafeWrap(key);
            return false;
        }
        work += 1 + key.Length / 64;
        if (isVisible && Matches(Keyspace.WithoutPrefix(key)))
        {
            Response.Keys.Add(new FoundKey { Key = UnsafeByteOperations.UnsafeWrap(key), Deleted = !history.Exists });
            foundBytes += key.Length;
        }
        return true;
    }

    bool Matches(ReadOnlySpan<byte> key) =>
        text is null
            ? key.IndexOf(request.Text.Span) >= 0
            : Encoding.UTF8.GetString(key).Contains(text, StringComparison.OrdinalIgnoreCase);
}
