using Google.Protobuf;
using Store.Protocol.Mvccpb;

namespace Store.State;

/// <summary>A key of two states; not both are null.</summary>
public readonly record struct KeyVersions(KeyValue? Then, KeyValue? Now)
{
    public ByteString Key => (Then ?? Now)!.Key;

    /// <summary>The same value may have been written again.</summary>
    public bool Differs => Then is null || Now is null || Then.Value != Now.Value;
}

/// <summary>Compares states of which one is not in this store's history: both are read once, in the order of their
/// keys, and one key of each is held.</summary>
public static class KeyMergeJoin
{
    public static async IAsyncEnumerable<KeyVersions> Join(
        IAsyncEnumerable<KeyValue> then,
        IAsyncEnumerable<KeyValue> now
    )
    {
        await using var old = then.GetAsyncEnumerator();
        await using var current = now.GetAsyncEnumerator();
        var (before, after) = (await NextAsync(old), await NextAsync(current));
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
