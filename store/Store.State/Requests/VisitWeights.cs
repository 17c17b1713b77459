namespace Store.State.Requests;

/// <summary>Converts the steps of a request to <see cref="CommandCost.KeyVisits"/>.</summary>
/// <param name="Key">The visits for one key of a scanned range.</param>
/// <param name="Row">The visits that returning one row takes, regardless of its size.</param>
/// <param name="ExaminedRow">The same for loading a row to compare, sort or measure it.</param>
/// <param name="SortedKey">The additional visits for a key that is sorted.</param>
/// <param name="ExaminedBytes">The number of compared or filtered bytes that take as long as one visit.</param>
/// <param name="ReturnedBytes">The same for <see cref="CommandCost.ResponseCost"/>.</param>
sealed record VisitWeights(int Key, int Row, int ExaminedRow, int SortedKey, long ExaminedBytes, long ReturnedBytes)
{
    /// <summary>The number of copied bytes that take as long as one visit.</summary>
    public const int CopiedBytes = 16;

    /// <summary>
    /// The visits for a key that has changed since the revision that is read. The read must scan that key's whole leaf,
    /// whose other entries cannot be counted, because compaction removes them at different times on each member.
    /// </summary>
    public const int ChangedKey = 256;

    /// <summary>
    /// The weights on the replica thread, where every other write waits. They decide the outcome of logged commands, so
    /// changing them requires a new feature level. The weights of bytes just allow one value of the largest
    /// configurable size, 32 MiB.
    /// </summary>
    public static VisitWeights Write { get; } =
        new(Key: 3, Row: 180, ExaminedRow: 180, SortedKey: 24, ExaminedBytes: 34, ReturnedBytes: 68);

    /// <summary>The weights of a read, which has its own thread. Only memory limits the size of its response.</summary>
    public static VisitWeights Read { get; } =
        new(Key: 1, Row: 0, ExaminedRow: 20, SortedKey: 0, ExaminedBytes: 512, ReturnedBytes: long.MaxValue);
}
