using Google.Protobuf;
using Store.Protocol.Mvccpb;

namespace Store.State.History;

/// <summary>
/// The versions of one key in two states of the store. At least one of the two versions is not <c>null</c>.
/// </summary>
public readonly record struct KeyVersions(KeyValue? Old, KeyValue? New)
{
    public ByteString Key => (Old ?? New)!.Key;

    /// <summary>
    /// Whether the key was created, deleted or given a different value. Rewriting the same value does not count.
    /// </summary>
    public bool Differs => Old is null || New is null || Old.Value != New.Value;
}

/// <summary>
/// Performs a merge join of two key-value sequences that are sorted by key, using constant memory. One of the sequences
/// usually comes from a backup.
/// </summary>
public static class KeyMergeJoin
{
    public static async IAsyncEnumerable<KeyVersions> Join(
        IAsyncEnumerable<KeyValue> older,
        IAsyncEnumerable<KeyValue> newer
    )
    {
        await using var old = older.GetAsyncEnumerator();
        await using var current = newer.GetAsyncEnumerator();
        var before = await NextAsync(old);
        var after = await NextAsync(current);
        while (before is not null || after is not null)
        {
            var order =
                before is null ? 1
                : after is null ? -1
                : before.Key.Span.SequenceCompareTo(after.Key.Span);
            yield return new(order <= 0 ? before : null, order >= 0 ? after : null);
            if (order <= 0)
                before = await NextAsync(old);
            if (order >= 0)
                after = await NextAsync(current);
        }
    }

    static async ValueTask<KeyValue?> NextAsync(IAsyncEnumerator<KeyValue> keys) =>
        await keys.MoveNextAsync() ? keys.Current : null;
}
