using System.Globalization;
using Google.Protobuf;

namespace Benchmarks;

/// <summary>
/// Generates objects of 5 to 8 KB with Kubernetes keys in random order. Each value is a slice of one generated text and
/// follows from its key, so it costs nothing to create and every read can be verified.
/// </summary>
sealed class Dataset(double gigabytes)
{
    public const string Prefix = "/registry/pods/";
    public const string PrefixEnd = "/registry/pods0";

    const int MinValueBytes = 5_000;
    const int MaxValueBytes = 8_000;

    /// <summary>The multiplier that permutes 64-bit numbers to randomize the key order.</summary>
    const ulong ScatterMultiplier = 0x9E3779B97F4A7C15;

    readonly ObjectText text = new();

    public int Count { get; } = (int)(gigabytes * 1e9 / ((MinValueBytes + MaxValueBytes) / 2));

    public static ByteString KeyOf(int number)
    {
        var id = (ulong)number * ScatterMultiplier;
        return ByteString.CopyFromUtf8(
            string.Create(CultureInfo.InvariantCulture, $"{Prefix}namespace-{id >> 54:D4}/workload-{id:x16}")
        );
    }

    public ByteString ValueOf(ByteString key)
    {
        var id = ulong.Parse(key.Span[^16..], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
        var length = MinValueBytes + (int)(id % (MaxValueBytes - MinValueBytes + 1));
        return UnsafeByteOperations.UnsafeWrap(text.Slice((uint)(id >> 32), length));
    }
}
