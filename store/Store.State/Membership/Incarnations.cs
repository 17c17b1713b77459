using System.Buffers.Binary;
using System.Collections.Immutable;

namespace Store.State;

/// <summary>The incarnations of a cluster as one row, the newest first: 8 bytes each.</summary>
static class Incarnations
{
    /// <summary>Empty for a cluster that has none yet.</summary>
    public static byte[] Of(ClusterView cluster)
    {
        IEnumerable<ulong> all = cluster.FormerIncarnations;
        if (cluster.Incarnation != 0)
            all = all.Prepend(cluster.Incarnation);
        return [.. all.SelectMany(BigEndian.Of)];
    }

    public static ImmutableArray<ulong> Decode(byte[]? row) =>
        [.. (row ?? []).Chunk(sizeof(ulong)).Select(one => BinaryPrimitives.ReadUInt64BigEndian(one))];
}
