using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Store.Raft;

namespace Store.Node.Bootstrap;

/// <summary>Computes member and cluster IDs as etcd does, so that the same flags produce the same IDs.</summary>
public static class MemberIds
{
    /// <summary>
    /// Returns the ID of an initial member, which is the first eight bytes of the SHA-1 hash of the sorted peer URLs
    /// and the cluster token.
    /// </summary>
    public static NodeId Member(IEnumerable<string> peerUrls, string token) =>
        new(TruncatedSha1(Encoding.UTF8.GetBytes(string.Concat(peerUrls.Order(StringComparer.Ordinal)) + token)));

    /// <summary>
    /// Returns the cluster ID, which is the first eight bytes of the SHA-1 hash of the sorted IDs of the initial
    /// members.
    /// </summary>
    public static ulong Cluster(IEnumerable<NodeId> members)
    {
        var sorted = members.Order().ToArray();
        var bytes = new byte[8 * sorted.Length];
        for (var i = 0; i < sorted.Length; i++)
            BinaryPrimitives.WriteUInt64BigEndian(bytes.AsSpan(8 * i), sorted[i].Value);
        return TruncatedSha1(bytes);
    }

#pragma warning disable CA5350 // etcd defines its IDs with SHA-1. The hash is not used for security.
    static ulong TruncatedSha1(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt64BigEndian(SHA1.HashData(bytes));
#pragma warning restore CA5350
}
