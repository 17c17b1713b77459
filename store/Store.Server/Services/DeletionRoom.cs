namespace Store.Server;

/// <summary>
/// Whether this process has the memory to delete so many keys at once. A deletion without previous values has a small
/// answer, but all its tombstones are one revision for watchers.
/// </summary>
static class DeletionRoom
{
    /// <summary>So many are never asked about.</summary>
    public const long KeysAlwaysHeld = 50_000;

    /// <summary>What deleting one key takes until the batch is written (keys of 30 bytes): its tombstone, its
    /// event, and copies of its leaf.</summary>
    const long BytesOfKey = 768;

    public static bool Holds(long keys) =>
        keys <= KeysAlwaysHeld
        || keys * BytesOfKey < GC.GetGCMemoryInfo().TotalAvailableMemoryBytes - Environment.WorkingSet;
}
