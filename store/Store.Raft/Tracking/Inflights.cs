namespace Store.Raft.Tracking;

/// <summary>
/// Tracks the in-flight append messages to one follower, oldest first, and limits their count and total size.
/// </summary>
sealed class Inflights(int maxCount, long maxBytes)
{
    (LogIndex Last, long Bytes)[] ring = new (LogIndex, long)[Math.Min(maxCount, 8)];
    int head;

    public int Count { get; private set; }

    public long Bytes { get; private set; }

    public bool Full => Count == maxCount || Bytes >= maxBytes;

    public void Add(LogIndex last, long bytes)
    {
        Invariant.Require(!Full);
        if (Count == ring.Length)
            Grow();
        ring[(head + Count++) % ring.Length] = (last, bytes);
        Bytes += bytes;
    }

    /// <summary>
    /// Releases the messages whose entries the follower has acknowledged up to <paramref name="match"/>.
    /// </summary>
    public void FreeThrough(LogIndex match)
    {
        while (Count > 0 && ring[head].Last <= match)
        {
            Bytes -= ring[head].Bytes;
            head = (head + 1) % ring.Length;
            Count--;
        }
    }

    public void Clear() => (Count, Bytes) = (0, 0);

    void Grow()
    {
        var ring = new (LogIndex, long)[Math.Min(maxCount, this.ring.Length * 2)];
        for (var i = 0; i < Count; i++)
            ring[i] = this.ring[(head + i) % this.ring.Length];
        this.ring = ring;
        head = 0;
    }
}
