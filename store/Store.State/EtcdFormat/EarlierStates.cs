using Google.Protobuf;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>
/// The bucket in which a merged backup keeps the leases, users, roles and tenants of the backups that it replaces. The
/// other buckets contain the last state, so a reader that ignores this bucket still restores that state.
/// </summary>
/// <remarks>
/// A state is named by its applied index, and has a row for each pair that the next state changes. The value of a pair
/// in a state is therefore in the first row at or after that state, or else in the pair's own bucket.
/// <code>
///   index 40   authUsers   app        present, and its value     app was deleted after index 40
///   index 47   authUsers   intruder   absent                     intruder was added after index 47
/// </code>
/// </remarks>
public static class EarlierStates
{
    const string Name = "states";
    const int PrefixBytes = sizeof(ulong) + 1;
    const byte Absent = 0,
        Present = 1;

    /// <summary>The rows refer to a bucket by its position in this list, so the order is part of the format.</summary>
    static readonly string[] Buckets =
    [
        BackendKeys.Alarm,
        BackendKeys.Auth,
        BackendKeys.AuthRoles,
        BackendKeys.AuthUsers,
        BackendKeys.Cluster,
        BackendKeys.Lease,
        BackendKeys.Members,
        BackendKeys.MembersRemoved,
        BackendKeys.Meta,
        BackendKeys.Tenants,
    ];

    /// <summary>Returns the bucket for a backup that replaces a chain of incremental backups.</summary>
    /// <param name="chain">The backups, each with its applied index and whether it has earlier states itself.</param>
    public static BackendBucket Record(IReadOnlyList<(ChainLink Link, ulong Index, bool HasEarlierStates)> chain)
    {
        List<BackendPair> rows = [];
        foreach (var (i, (link, _, hasEarlierStates)) in chain.Index())
        {
            if (i > 0)
            {
                var first = hasEarlierStates ? Rewind(link, index: 0, link.To) : link;
                rows.AddRange(Differences(chain[i - 1].Link, chain[i - 1].Index, first));
            }
            if (hasEarlierStates)
                rows.AddRange(link.Read(Name));
        }
        return new(Name, EtcdBackend.Sorted(rows.DistinctBy(KeyOf)));
    }

    /// <summary>Returns a merged backup as it was in an earlier state. It still has all key rows.</summary>
    /// <param name="revision">The revision of that state.</param>
    public static ChainLink Rewind(ChainLink merged, ulong index, Revision revision) =>
        new(bucket => Buckets.Contains(bucket) ? Read(merged, bucket, index) : merged.Read(bucket), revision);

    /// <summary>Like <see cref="Rewind"/>, but without key rows, to precede a later state of the same backup.</summary>
    public static ChainLink RewindWithoutKeys(ChainLink merged, ulong index) =>
        new(bucket => Buckets.Contains(bucket) ? Read(merged, bucket, index) : [], Revision.None);

    static List<BackendPair> Read(ChainLink merged, string bucket, ulong index)
    {
        var number = Array.IndexOf(Buckets, bucket);
        Dictionary<ByteString, ReadOnlyMemory<byte>> changed = [];
        foreach (var (key, value) in merged.Read(Name))
        {
            if (key.Length < PrefixBytes || value.IsEmpty)
                throw BackendRows.Malformed(Name, key.Span);
            if (
                key.Span[sizeof(ulong)] == number
                && System.Buffers.Binary.BinaryPrimitives.ReadUInt64BigEndian(key.Span) >= index
            )
                changed.TryAdd(ByteString.CopyFrom(key.Span[PrefixBytes..]), value);
        }
        var earlier = changed
            .Where(pair => pair.Value.Span[0] == Present)
            .Select(pair => new BackendPair(pair.Key.Memory, pair.Value[1..]));
        return EtcdBackend.Sorted(merged.Read(bucket).Where(pair => !changed.ContainsKey(KeyOf(pair))).Concat(earlier));
    }

    static IEnumerable<BackendPair> Differences(ChainLink state, ulong index, ChainLink next)
    {
        foreach (var (number, bucket) in Buckets.Index())
        {
            var later = PairsOf(next, bucket).ToDictionary(KeyOf, pair => pair.Value);
            foreach (var pair in PairsOf(state, bucket))
                if (!later.Remove(KeyOf(pair), out var value) || !value.Span.SequenceEqual(pair.Value.Span))
                    yield return Row(index, number, pair.Key, [Present, .. pair.Value.Span]);
            foreach (var added in later.Keys)
                yield return Row(index, number, added.Memory, [Absent]);
        }
    }

    /// <summary>Omits the timestamps of revisions, which accumulate like the key rows.</summary>
    static IEnumerable<BackendPair> PairsOf(ChainLink link, string bucket) =>
        link.Read(bucket).Where(pair => bucket != BackendKeys.Meta || BackendKeys.ReadTime(pair.Key.Span) is null);

    static BackendPair Row(ulong index, int bucket, ReadOnlyMemory<byte> key, byte[] value) =>
        new((byte[])[.. BigEndian.GetBytes(index), (byte)bucket, .. key.Span], value);

    static ByteString KeyOf(BackendPair pair) => ByteString.CopyFrom(pair.Key.Span);
}
