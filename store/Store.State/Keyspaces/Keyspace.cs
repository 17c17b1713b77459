using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Keyspaces;

/// <summary>
/// Translates keys and lease IDs between a client's view and the cluster's single keyspace. Requests are translated
/// before they are authorized, so a request that was not translated is denied instead of reaching other tenants' keys.
/// </summary>
/// <remarks>
/// A lease ID is translated with a secret mask, so two tenants can grant the same ID and neither can name the other's
/// lease. Stored rows contain the translated key and lease ID, which keeps a cluster snapshot valid for etcd.
/// </remarks>
public sealed class Keyspace
{
    /// <summary>The keyspace of root, and of every client in a cluster without tenants.</summary>
    public static readonly Keyspace Whole = new(ByteString.Empty, 0);

    /// <summary>The keys that are reserved for tenants. They sort after any key that is valid UTF-8.</summary>
    public static readonly KeySpan Reserved = new(ByteString.CopyFrom([0xff, 0xff, .. "tenants/"u8]), null);

    /// <summary>The keyspace of the remaining users, whose ranges end where the reserved keys begin.</summary>
    public static readonly Keyspace Shared = new(ByteString.Empty, 0) { End = Reserved.From };

    readonly ByteString prefix;
    readonly long leaseMask;

    internal Keyspace(ByteString prefix, long leaseMask) =>
        (this.prefix, this.leaseMask, End) = (prefix, leaseMask, KeySpan.OfPrefix(prefix).To);

    /// <summary>The length of a tenant's prefix, in bytes.</summary>
    public static int PrefixBytes => Reserved.From.Length + 9;

    /// <summary>Whether the client sees keys and lease IDs exactly as they are stored.</summary>
    public bool IsIdentity => prefix.IsEmpty && leaseMask == 0;

    internal long LeaseMask => leaseMask;

    /// <summary>The exclusive upper bound of the keyspace, or <c>null</c> if it has none.</summary>
    ByteString? End { get; init; }

    /// <summary>The keys to which all ranges are narrowed, or <c>null</c> if they are only translated.</summary>
    public KeySpan? Bounds { get; internal init; }

    public static ByteString PrefixOf(uint tenant) =>
        ByteString.CopyFrom([
            .. Reserved.From.Span,
            .. Encoding.ASCII.GetBytes(tenant.ToString("x8", CultureInfo.InvariantCulture)),
            (byte)'/',
        ]);

    /// <summary>Removes the tenant's prefix from a stored key, if it has one.</summary>
    public static ReadOnlySpan<byte> WithoutPrefix(ReadOnlySpan<byte> key) =>
        key.Length > PrefixBytes && key.StartsWith(Reserved.From.Span) ? key[PrefixBytes..] : key;

    /// <summary>Translates a lease ID in either direction. Zero means no lease and is preserved.</summary>
    public long Lease(long id) => Lease(id, leaseMask);

    internal static long Lease(long id, long mask) => id == 0 || id == mask ? id : id ^ mask;

    /// <summary>
    /// Returns the secret offset that is added to the positions of changes within a revision. Root can change several
    /// tenants in one revision, and a plain position would then count the keys of the other tenants.
    /// </summary>
    internal long PositionOffset(long revision) =>
        leaseMask == 0
            ? 0
            : BinaryPrimitives.ReadUInt32BigEndian(
                SHA256.HashData([.. BigEndian.GetBytes(leaseMask), .. BigEndian.GetBytes(revision)])
            );

    /// <summary>Returns the stored form of a key. An empty key stays empty, so that it remains invalid.</summary>
    public ByteString ToStored(ByteString key) => key.IsEmpty ? key : ToStoredPrefix(key);

    /// <summary>Returns the stored form of a key prefix, which may be empty.</summary>
    public ByteString ToStoredPrefix(ByteString key) =>
        prefix.IsEmpty ? key : UnsafeByteOperations.UnsafeWrap((byte[])[.. prefix.Span, .. key.Span]);

    /// <summary>Returns the stored form of a key range that is given in etcd API form.</summary>
    public (ByteString Key, ByteString RangeEnd) ToStored(ByteString key, ByteString rangeEnd)
    {
        if (Bounds is { } bounds)
        {
            var narrowed = bounds.Intersect(KeySpan.Of(key, rangeEnd));
            return rangeEnd.IsEmpty && bounds.Contains(key.Span) ? (key, rangeEnd) : (narrowed.From, narrowed.RangeEnd);
        }
        var end = rangeEnd.Span is [0] ? End ?? rangeEnd : ToStored(rangeEnd);
        return (ToStored(key), End is not null && end.Span.SequenceCompareTo(End.Span) > 0 ? End : end);
    }

    /// <summary>Returns the client's form of a key in this keyspace.</summary>
    public ByteString ToClient(ByteString key) =>
        prefix.IsEmpty || key.IsEmpty ? key : UnsafeByteOperations.UnsafeWrap(key.Memory[PrefixLength(key.Span)..]);

    /// <summary>Returns the length of the client's form of an encoded mvccpb.KeyValue.</summary>
    public int ClientSize(ReadOnlySpan<byte> keyValue) =>
        IsIdentity ? keyValue.Length : KeyValueCodec.Size(ClientFields(keyValue));

    /// <summary>
    /// Writes the client's form of an encoded mvccpb.KeyValue to a buffer of at least <see cref="ClientSize"/> bytes.
    /// </summary>
    public void WriteForClient(ReadOnlySpan<byte> keyValue, Span<byte> buffer)
    {
        if (IsIdentity)
            keyValue.CopyTo(buffer);
        else
            KeyValueCodec.Write(buffer, ClientFields(keyValue));
    }

    /// <summary>Returns the <see cref="ClientSize"/> of a key's latest change without reading its row.</summary>
    internal int LatestClientSize(in KeyEntry entry, bool keysOnly) =>
        KeyValueCodec.SizeOf(
            entry.KeyBytes - prefix.Length,
            entry.Change.Create,
            entry.Main,
            entry.Change.Version,
            keysOnly ? 0 : entry.Change.ValueBytes,
            Lease(entry.Change.Lease)
        );

    KeyValueFields ClientFields(ReadOnlySpan<byte> keyValue)
    {
        var fields = KeyValueCodec.Read(keyValue);
        fields.Key = fields.Key[PrefixLength(fields.Key)..];
        fields.Lease = Lease(fields.Lease);
        return fields;
    }

    int PrefixLength(ReadOnlySpan<byte> key)
    {
        Raft.Invariant.Require(key.StartsWith(prefix.Span), "a response contains a key from another keyspace");
        return prefix.Length;
    }
}
