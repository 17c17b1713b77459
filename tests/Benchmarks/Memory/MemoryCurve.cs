namespace Benchmarks;

/// <summary>The peak memory of one process while a workload grows.</summary>
sealed class MemoryCurve
{
    readonly List<(int Size, long Bytes)> points = [];

    public void Add(int size, long peakBytes) => points.Add((size, peakBytes));

    /// <summary>
    /// Returns the size at which the memory reaches a limit. It is interpolated between two measurements, or
    /// extrapolated from the last one and the first under load, which leaves out fixed costs.
    /// </summary>
    public long SizeAt(long bytes)
    {
        var above = points.FindIndex(point => point.Bytes > bytes);
        var (from, to) =
            above > 0 ? (points[above - 1], points[above]) : (points[Math.Min(1, points.Count - 2)], points[^1]);
        return from.Size
            + (long)((double)(to.Size - from.Size) * (bytes - from.Bytes) / Math.Max(1, to.Bytes - from.Bytes));
    }
}
