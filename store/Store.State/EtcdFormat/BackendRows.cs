using System.Buffers.Binary;
using System.Text;
using Google.Protobuf;
using Store.Raft;

namespace Store.State;

/// <summary>
/// Decodes the rows of an etcd backend. A snapshot is untrusted input, and a member relies on its state without further
/// checks, so every row is validated here. Throws <see cref="BackendFormatException"/>.
/// </summary>
public static class BackendRows
{
    /// <summary>Leaves room for any number of further writes.</summary>
    internal const long RevisionMax = long.MaxValue / 2;

    /// <summary>The end of the year 9999, in milliseconds since 1970.</summary>
    const long TimeMsMax = 253_402_300_799_999;

    /// <summary>Decodes every row that a restore uses, in constant memory apart from users and roles.</summary>
    /// <param name="read">Returns the pairs of a bucket in order; none if the bucket does not exist.</param>
    public static void Validate(Func<string, IEnumerable<BackendPair>> read)
    {
        _ = Meta(read(BackendKeys.Meta));
        foreach (var (id, tombstone, value) in Changes(read(BackendKeys.Key)))
            if (!value.IsEmpty)
                _ = Fields(id, tombstone, value.Span);
        foreach (var pair in read(BackendKeys.Lease))
            _ = Lease(pair);
        AuthRestore.Run(read, new());
    }

    /// <summary>Also validates the rows that <see cref="Times"/> returns.</summary>
    /// <returns>The compacted revision or -1, and the row of incarnations if there is one.</returns>
    internal static (long Compacted, byte[]? Incarnations) Meta(IEnumerable<BackendPair> meta)
    {
        var (compacted, incarnations) = (StateMetadata.New.Compacted, default(byte[]));
        foreach (var pair in meta)
        {
            var key = pair.Key.Span;
            // A scheduled compaction counts: etcd also finishes it before it serves.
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
            else
                _ = Time(pair);
        }
        return (compacted, incarnations);
    }

    internal static IEnumerable<TimedRevision> Times(IEnumerable<BackendPair> meta) =>
        meta.Select(Time).OfType<TimedRevision>();

    /// <summary>The value is empty in the row that etcdutl writes for a bumped revision.</summary>
    internal static IEnumerable<(RowId Id, bool Tombstone, ReadOnlyMemory<byte> Value)> Changes(
        IEnumerable<BackendPair> rows
    )
    {
        var previous = RowId.None;
        foreach (var (key, value) in rows)
        {
            var (id, tombstone) = BackendKeys.ReadRevision(key.Span);
            // The keys of a put and a deletion differ even if their revisions are equal.
            if (id.CompareTo(previous) <= 0)
                throw new BackendFormatException($"revision {id.Main} has more than one change number {id.Sub}");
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
            // The decoder is shared with the engine, whose rows are trusted. Reported below.
        }
        if (fields.Key.IsEmpty)
            throw new BackendFormatException($"the row of revision {id.Main} holds no key and value");
        if (tombstone)
            return new() { Key = fields.Key, Mod = id.Main.Value };
        return fields.Mod == id.Main.Value
            ? fields
            : throw new BackendFormatException($"the row of revision {id.Main} says that it is of {fields.Mod}");
    }

    /// <summary>Decodes leasepb.Lease.</summary>
    internal static LeaseInfo Lease(BackendPair pair)
    {
        const uint TtlTag = 2 << 3,
            RemainingTag = 3 << 3;
        var (ttl, remaining) = (0L, 0L);
        try
        {
            using var input = new CodedInputStream(pair.Value.ToArray());
            while (input.ReadTag() is not 0 and var tag)
                if (tag == TtlTag)
                    ttl = input.ReadInt64();
                else if (tag == RemainingTag)
                    remaining = input.ReadInt64();
                else
                    input.SkipLastField();
        }
        catch (InvalidProtocolBufferException)
        {
            throw Malformed(BackendKeys.Lease, pair.Key.Span);
        }
        var id = pair.Key.Length == sizeof(long) ? BinaryPrimitives.ReadInt64BigEndian(pair.Key.Span) : 0;
        return id != 0 && IsTtl(ttl) && IsTtl(remaining)
            ? new(new(id), ttl, remaining)
            : throw Malformed(BackendKeys.Lease, pair.Key.Span);
    }

    /// <summary>The message is printed, so it shows the key shortened and in ASCII.</summary>
    internal static BackendFormatException Malformed(string bucket, ReadOnlySpan<byte> key)
    {
        var name = new StringBuilder();
        foreach (var letter in key[..Math.Min(key.Length, 32)])
            name.Append(char.IsAsciiLetterOrDigit((char)letter) ? $"{(char)letter}" : $"\\x{letter:x2}");
        return new($"row '{name}' of bucket '{bucket}' is malformed");
    }

    static bool IsTtl(long seconds) => seconds is >= 0 and <= RequestValidation.LeaseTtlMaxSeconds;

    /// <summary>Null for other rows.</summary>
    static TimedRevision? Time(BackendPair pair)
    {
        if (BackendKeys.ReadTime(pair.Key.Span) is not { } revision)
            return null;
        return
            revision.Value is > 0 and <= RevisionMax
            && TimedRevision.TryDecode(revision, pair.Value.Span) is { TimeMs: >= 0 and <= TimeMsMax } time
            ? time
            : throw Malformed(BackendKeys.Meta, pair.Key.Span);
    }
}
