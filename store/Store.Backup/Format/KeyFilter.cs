using Store.State.Engine;

namespace Store.Backup.Format;

/// <summary>
/// The Bloom filter with which a query for one key skips the blocks that lack it. It passes about one in a thousand of
/// them. The hash and the number of probes are part of the format.
/// </summary>
static class KeyFilter
{
    const int BytesPerKey = 2,
        MinBytes = 8,
        Probes = 6;

    public static uint HashOf(ReadOnlySpan<byte> key) => Crc32C.Compute(key);

    public static byte[] Create(IReadOnlyCollection<uint> hashes)
    {
        var filter = new byte[Math.Max(MinBytes, hashes.Count * BytesPerKey)];
        foreach (var hash in hashes)
            for (var probe = 0; probe < Probes; probe++)
            {
                var bit = BitOf(hash, probe, filter.Length);
                filter[bit / 8] |= (byte)(1 << (bit % 8));
            }
        return filter;
    }

    public static bool MayContain(ReadOnlySpan<byte> filter, uint hash)
    {
        for (var probe = 0; probe < Probes && !filter.IsEmpty; probe++)
            if (BitOf(hash, probe, filter.Length) is var bit && (filter[bit / 8] & (1 << (bit % 8))) == 0)
                return false;
        return true;
    }

    /// <summary>Mixes the hash first, because the CRCs of similar keys differ in regular ways.</summary>
    static int BitOf(uint hash, int probe, int filterBytes)
    {
        const ulong GoldenRatio = 0x9e3779b97f4a7c15;
        var mixed = (((ulong)probe << 32) | hash) * GoldenRatio;
        mixed = (mixed ^ (mixed >> 32)) * GoldenRatio;
        return (int)(((mixed >> 32) * (ulong)filterBytes * 8) >> 32);
    }
}
