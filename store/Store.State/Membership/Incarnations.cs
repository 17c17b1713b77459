using System.Buffers.Binary;
using System.Collections.Immutable;
using Store.State.Engine;

namespace Store.State.Membership;

/// <summary>Encodes the incarnations of a cluster as one row of 8-byte values, newest first.</summary>
static class Incarnations
{
    /// <summary>
    /// Encodes the current and former incarnations. The result is empty if the cluster has no incarnation yet.
    /// </summary>
    public static byte[] Encode(ClusterView cluster)
    {
        IEnumerable<ulong> all = cluster.FormerIncarnations;
        if (cluster.Incarnation != 0)
            all = all.Prepend(cluster.Incarnation);
        return [.. all.SelectMany(BigEndian.GetBytes)];
    }

    public static ImmutableArray<ulong> Decode(byte[]? row) =>
        [.. (row ?? []).Chunk(sizeof(ulong)).Select(one => BinaryPrimitives.ReadUInt64BigEndian(one))];
}
