using System.Buffers.Binary;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>
/// Defines etcd's bucket names, well-known keys and revision key encoding (see server/storage/schema in etcd).
/// </summary>
static class BackendKeys
{
    public const string Alarm = "alarm",
        Auth = "auth",
        AuthRoles = "authRoles",
        AuthUsers = "authUsers",
        Cluster = "cluster",
        Key = "key",
        Lease = "lease",
        Members = "members",
        MembersRemoved = "members_removed",
        Meta = "meta";

    /// <summary>The only bucket that etcd does not have. See <see cref="TenantBucket"/>.</summary>
    public const string Tenants = "tenants";

    public static ReadOnlySpan<byte> ConsistentIndex => "consistent_index"u8;
    public static ReadOnlySpan<byte> Term => "term"u8;
    public static ReadOnlySpan<byte> ConfState => "confState"u8;
    public static ReadOnlySpan<byte> StorageVersion => "storageVersion"u8;
    public static ReadOnlySpan<byte> ScheduledCompact => "scheduledCompactRev"u8;
    public static ReadOnlySpan<byte> FinishedCompact => "finishedCompactRev"u8;
    public static ReadOnlySpan<byte> ClusterVersion => "clusterVersion"u8;
    public static ReadOnlySpan<byte> AuthEnabled => "authEnabled"u8;
    public static ReadOnlySpan<byte> AuthRevision => "authRevision"u8;

    /// <summary>
    /// The prefix of StoreCluster's revision timestamp keys, which is followed by the revision. etcd ignores unknown
    /// keys in the meta bucket.
    /// </summary>
    static ReadOnlySpan<byte> TimePrefix => "revisionTime"u8;

    /// <summary>
    /// The StoreCluster-specific key that stores the current and previous incarnations of the cluster.
    /// </summary>
    public static ReadOnlySpan<byte> Incarnations => "incarnations"u8;

    /// <summary>The StoreCluster-specific key that stores the cluster's epochs and its skipped revisions.</summary>
    public static ReadOnlySpan<byte> Replication => "replication"u8;

    /// <summary>The StoreCluster-specific key that stores the cluster's feature level in 8 bytes.</summary>
    public static ReadOnlySpan<byte> FeatureLevel => "featureLevel"u8;

    public const int MaxRevisionBytes = RevisionBytes + 1;
    const int RevisionBytes = 17;
    const byte TombstoneMark = (byte)'t';

    /// <summary>
    /// Encodes a revision key as the main revision, an underscore and the sub revision, followed by 't' for a
    /// tombstone.
    /// </summary>
    public static byte[] Revision(RowId id, bool tombstone = false)
    {
        var key = new byte[tombstone ? RevisionBytes + 1 : RevisionBytes];
        WriteRevision(key, id, tombstone);
        return key;
    }

    /// <summary>Writes a revision key and returns its length.</summary>
    public static int WriteRevision(Span<byte> key, RowId id, bool tombstone)
    {
        BinaryPrimitives.WriteInt64BigEndian(key, id.Main.Value);
        key[8] = (byte)'_';
        BinaryPrimitives.WriteInt64BigEndian(key[9..], id.Sub);
        if (tombstone)
            key[RevisionBytes] = TombstoneMark;
        return tombstone ? MaxRevisionBytes : RevisionBytes;
    }

    public static (RowId Id, bool Tombstone) ReadRevision(ReadOnlySpan<byte> key) =>
        TryReadRevision(key) is { Id.IsNone: false } read ? read : throw InvalidRevision(key);

    /// <summary>
    /// Parses a revision key, or returns <c>null</c> if it is malformed. Revision 0 is accepted because etcd can be
    /// compacted to it.
    /// </summary>
    public static (RowId Id, bool Tombstone)? TryReadRevision(ReadOnlySpan<byte> key)
    {
        var tombstone = key.Length == RevisionBytes + 1 && key[RevisionBytes] == TombstoneMark;
        if ((key.Length != RevisionBytes && !tombstone) || key[8] != (byte)'_')
            return null;
        var main = BinaryPrimitives.ReadInt64BigEndian(key);
        var sub = BinaryPrimitives.ReadInt64BigEndian(key[9..]);
        return main is >= 0 and <= Mvcc.Revision.MaxValue && sub is >= 0 and <= int.MaxValue
            ? (new RowId(new Revision(main), (int)sub), tombstone)
            : null;
    }

    public static byte[] Time(Revision revision) => [.. TimePrefix, .. BigEndian.GetBytes(revision.Value)];

    /// <summary>Returns the revision of a timestamp key, or <c>null</c> for any other key.</summary>
    public static Revision? ReadTime(ReadOnlySpan<byte> key) =>
        key.Length == TimePrefix.Length + sizeof(long) && key.StartsWith(TimePrefix)
            ? new Revision(BinaryPrimitives.ReadInt64BigEndian(key[TimePrefix.Length..]))
            : null;

    static BackendFormatException InvalidRevision(ReadOnlySpan<byte> key) =>
        new($"'{Convert.ToHexString(key[..Math.Min(key.Length, 32)])}' is not a valid revision key");
}
