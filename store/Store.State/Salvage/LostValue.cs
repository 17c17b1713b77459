using Store.State.Mvcc;

namespace Store.State.Salvage;

/// <summary>
/// A placeholder for a lost value whose key, revisions and lease are still known from the saved key index. The
/// placeholder lets replayed transactions evaluate their comparisons as they did originally. Keys that still have the
/// placeholder after the replay are omitted from the result.
/// </summary>
static class LostValue
{
    static ReadOnlySpan<byte> Marker => "\0lost value 8f3c1d7a52e94b06\0"u8;

    public static bool Is(ReadOnlySpan<byte> value) => value.StartsWith(Marker);

    public static byte[] RowOf(ReadOnlySpan<byte> key, KeyChange change)
    {
        var value = new byte[Math.Max(change.ValueBytes, Marker.Length)];
        Marker.CopyTo(value);
        var fields = new KeyValueFields
        {
            Key = key,
            Create = change.Create,
            Mod = change.Id.Main.Value,
            Version = change.Version,
            Value = change.Tombstone ? default : value,
            Lease = change.Lease,
        };
        return Row.Encode(fields, change.Tombstone, RowId.None, supersededBytes: 0);
    }
}
