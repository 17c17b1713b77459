using System.Diagnostics;
using System.Numerics;

namespace Testing.Load;

/// <summary>
/// A latency histogram with 64 buckets per power of two. Quantiles are accurate to 1.6% at any scale, and recording a
/// value takes a few nanoseconds.
/// </summary>
public sealed class Histogram
{
    const int SubBucketBits = 6;
    const int SubBuckets = 1 << SubBucketBits;

    readonly long[] counts = new long[(64 - SubBucketBits + 1) * SubBuckets];

    public long Count { get; private set; }

    public void Record(long nanoseconds)
    {
        counts[BucketOf((ulong)Math.Max(0, nanoseconds))]++;
        Count++;
    }

    public void Add(Histogram other)
    {
        for (var i = 0; i < counts.Length; i++)
            counts[i] += other.counts[i];
        Count += other.Count;
    }

    /// <summary>Returns the latency at a quantile, such as 0.5 for the median.</summary>
    public TimeSpan At(double quantile)
    {
        var targetCount = (long)Math.Ceiling(Count * quantile);
        long seen = 0;
        for (var bucket = 0; bucket < counts.Length; bucket++)
        {
            seen += counts[bucket];
            if (seen >= targetCount && seen > 0)
                return TimeSpan.FromMicroseconds(LowerEdge(bucket) / 1000.0);
        }
        return TimeSpan.Zero;
    }

    public static long NanosecondsSince(long timestamp) =>
        (Stopwatch.GetTimestamp() - timestamp) * (1_000_000_000 / Stopwatch.Frequency);

    /// <summary>
    /// Returns the bucket index. Each value from 0 to 127 has its own bucket. From 128 to 255, two values share each
    /// bucket, and the bucket width doubles with each further power of two.
    /// </summary>
    static int BucketOf(ulong value)
    {
        if (value < SubBuckets)
            return (int)value;
        var shift = BitOperations.Log2(value) - SubBucketBits;
        return ((shift + 1) * SubBuckets) + (int)((value >> shift) - SubBuckets);
    }

    static double LowerEdge(int bucket)
    {
        if (bucket < SubBuckets)
            return bucket;
        var shift = (bucket / SubBuckets) - 1;
        return (double)(SubBuckets + (bucket % SubBuckets)) * Math.Pow(2, shift);
    }
}
