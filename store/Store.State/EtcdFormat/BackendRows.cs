using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Requests;
using Store.State.Time;

namespace Store.State.EtcdFormat;

/// <summary>
/// Decodes and validates the rows of an etcd backend. Every row is validated here, because a snapshot is untrusted
/// input and a member uses the restored state without further checks. Invalid rows cause a
/// <see cref="BackendFormatException"/>.
/// </summary>
public static class BackendRows
{
    /// <summary>
    /// The tag of the field that StoreCluster adds to leasepb.Lease for the tenant ID. etcd ignores it.
    /// </summary>
    internal const byte LeaseOwnerTag = 15 << 3;

    /// <summary>The end of the year 9999, in milliseconds since the Unix epoch.</summary>
    const long MaxTimeMs = 253_402_300_799_999;

    /// <summary>
    /// Validates every row that a restore uses. Memory usage is constant, except for users, roles and tenants.
    /// </summary>
    /// <param name="read">
    /// Returns the pairs of a bucket in order, or an empty sequence if the bucket does not exist.
    /// </param>
    public static void Validate(Func<string, IEnumerable<BackendPair>> read)
    {
        var compacted = CompactedRevision(read);
        foreach (var (id, tombstone, value) in Changes(read(BackendKeys.Key)))
            if (!value.IsEmpty)
                _ = Fields(id, tombstone, value.Span);
        foreach (var pair in read(BackendKeys.Lease))
            _ = Lease(pair);
        _ = new RestoredTenants(read, RestoreOptions.Default, compacted);
    }

    /// <summary>Returns the compacted revision, or -1 if there is none.</summary>
    public static long CompactedRevision(Func<string, IEnumerable<BackendPair>> read) =>
        Meta(read(BackendKeys.Meta)).Compacted;

    /// <summary>Decodes the meta bucket and validates the rows that <see cref="RevisionTimes"/> returns.</summary>
    /// <returns>
    /// The compacted revision (-1 if there is none), the incarnations row, if present, and the feature level at which
    /// this version can run the data.
    /// </returns>
    internal static (long Compacted, byte[]? Incarnations, uint FeatureLevel) Meta(IEnumerable<BackendPair> meta)
    {
        var compacted = StateMetadata.New.Compacted;
        var incarnations = default(byte[]);
        var level = FeatureLevels.Oldest;
        foreach (var pair in meta)
        {
            var key = pair.Key.Span;
            // A scheduled compaction is treated as finished, because etcd also completes it before serving requests.
            if (key.SequenceEqual(BackendKeys.ScheduledCompact) || key.SequenceEqual(BackendKeys.FinishedCompact))
                compacted = Math.Max(
                    compacted,
                    BackendKeys.TryReadRevision(pair.Value.Span)?.Id.Main.Value
                        ?? throw Malformed(BackendKeys.Meta, key)
                );
            else if (key.SequenceEqual(BackendKeys.Incarnations))
                incarnations =
                    pair.Value.Length % sizeof(ulong) == 0
                        ? pair.Value.ToArray()
                        : throw Malformed(BackendKeys.Meta, key);
            else if (key.SequenceEqual(BackendKeys.FeatureLevel))
                level = Math.Max(level, FeatureLevel(pair));
            else
                _ = Time(pair);
        }
        return (compacted, incarnations, level);
    }

    static uint FeatureLevel(BackendPair pair)
    {
        var level =
            pair.Value.Length == sizeof(ulong)
                ? BinaryPrimitives.ReadUInt64BigEndian(pair.Value.Span)
                : throw Malformed(BackendKeys.Meta, pair.Key.Span);
        return FeatureLevels.CheckBackup(level) is { } problem
            ? throw new BackendFormatException(problem)
            : (uint)level;
    }

    /// <summary>Returns the epochs and the gaps that a backend records.</summary>
    internal static ReplicationRecord Replication(Func<string, IEnumerable<BackendPair>> read) =>
        AuthRestore.Parse(
            ReplicationRecord.Parser,
            read(BackendKeys.Meta).FirstOrDefault(pair => pair.Key.Span.SequenceEqual(BackendKeys.Replication)).Value
        );

    internal static IEnumerable<TimedRevision> RevisionTimes(IEnumerable<BackendPair> meta) =>
        meta.Select(Time).OfType<TimedRevision>();

    /// <summary>Decodes the key bucket. The row that etcdutl writes for a bumped revision has an empty value.</summary>
    internal static IEnumerable<(RowId Id, bool Tombstone, ReadOnlyMemory<byte> Value)> Changes(
        IEnumerable<BackendPair> rows
    )
    {
        var previous = RowId.None;
        foreach (var (key, value) in rows)
        {
            var (id, tombstone) = BackendKeys.ReadRevision(key.Span);
            // Check for duplicate revisions explicitly. A put and a tombstone at the same revision have different
            // bucket keys, so unique keys do not guarantee unique revisions.
            if (id.CompareTo(previous) <= 0)
                throw new BackendFormatException(
                    $"revision {id.Main} has more than one change with sub revision {id.Sub}"
                );
            previous = id;
            yield return (id, tombstone, value);
        }
    }

    internal static KeyValueFields Fields(RowId id, bool tombstone, ReadOnlySpan<byte> value)
    {
        var fields = default(KeyValueFields);
        try
        {
            fields = KeyValueCodec.Read(value);
        }
        catch (InvariantException)
        {
            // The decoder treats malformed input as an invariant violation, because it normally reads trusted engine
            // rows. The malformed row is reported below.
        }
        if (fields.Key.IsEmpty)
            throw new BackendFormatException($"the row at revision {id.Main} does not contain a valid key-value pair");
        if (tombstone)
            return new() { Key = fields.Key, Mod = id.Main.Value };
        return fields.Mod == id.Main.Value
            ? fields
            : throw new BackendFormatException(
                $"the row at revision {id.Main} has mismatched mod revision {fields.Mod}"
            );
    }

    /// <summary>Decodes leasepb.Lease.</summary>
    internal static LeaseInfo Lease(BackendPair pair)
    {
        const uint TtlTag = 2 << 3,
            RemainingTag = 3 << 3;
        var ttl = 0L;
        var remaining = 0L;
        var tenant = 0u;
        try
        {
            using var input = new CodedInputStream(pair.Value.ToArray());
            while (input.ReadTag() is not 0 and var tag)
                if (tag == TtlTag)
                    ttl = input.ReadInt64();
                else if (tag == RemainingTag)
                    remaining = input.ReadInt64();
                else if (tag == LeaseOwnerTag)
                    tenant = input.ReadUInt32();
                else
                    input.SkipLastField();
        }
        catch (InvalidProtocolBufferException)
        {
            throw Malformed(BackendKeys.Lease, pair.Key.Span);
        }
        var id = pair.Key.Length == sizeof(long) ? BinaryPrimitives.ReadInt64BigEndian(pair.Key.Span) : 0;
        return id != 0 && IsTtl(ttl) && IsTtl(remaining)
            ? new(new(id), ttl, remaining) { Tenant = tenant }
            : throw Malformed(BackendKeys.Lease, pair.Key.Span);
    }

    /// <summary>
    /// Creates the exception for a malformed row. The key is truncated and escaped because the message is shown to the
    /// user.
    /// </summary>
    internal static BackendFormatException Malformed(string bucket, ReadOnlySpan<byte> key)
    {
        var name = new StringBuilder();
        foreach (var letter in key[..Math.Min(key.Length, 32)])
            name.Append(char.IsAsciiLetterOrDigit((char)letter) ? $"{(char)letter}" : $"\\x{letter:x2}");
        return new($"row '{name}' of bucket '{bucket}' is malformed");
    }

    static bool IsTtl(long seconds) => seconds is >= 0 and <= RequestValidation.MaxLeaseTtlSeconds;

    /// <summary>Decodes a revision timestamp, or returns <c>null</c> if the row is not a timestamp.</summary>
    static TimedRevision? Time(BackendPair pair)
    {
        if (BackendKeys.ReadTime(pair.Key.Span) is not { } revision)
            return null;
        return
            revision.Value is > 0 and <= Revision.MaxValue
            && TimedRevision.TryDecode(revision, pair.Value.Span) is { TimeMs: >= 0 and <= MaxTimeMs } time
            ? time
            : throw Malformed(BackendKeys.Meta, pair.Key.Span);
    }
}
