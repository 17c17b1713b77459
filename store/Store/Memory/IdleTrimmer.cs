namespace Store.Memory;

/// <summary>
/// Returns unused memory to the operating system when a member becomes quiet. Buffers and allocators release memory
/// only while they are in use, so an idle member would otherwise stay as large as it was during its last burst.
/// </summary>
/// <remarks>
/// Activity is measured as the allocation rate, which covers every kind of work. The trimmer performs one step per poll
/// and abandons the remaining steps as soon as the member is busy again.
/// </remarks>
/// <param name="trimBuffers">Drops data that is kept only for speed.</param>
sealed class IdleTrimmer(IProcessMemory memory, Func<Task> trimBuffers, TimeProvider time)
{
    internal static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);
    internal static readonly TimeSpan QuietPeriod = TimeSpan.FromSeconds(10);

    /// <summary>The minimum time between two trims of a member that stays quiet.</summary>
    internal static readonly TimeSpan RepeatInterval = TimeSpan.FromMinutes(5);

    /// <summary>The highest allocation rate of a quiet member. It allows for some tens of requests a second.</summary>
    internal const long QuietBytesPerSecond = 512 << 10;

    /// <summary>The largest heap that is compacted. Compaction pauses all threads in proportion to the heap.</summary>
    internal const long MaxCompactedBytes = 32 << 20;

    /// <summary>
    /// A trim needs growth by this size and by an eighth. The fraction keeps the cost of marking a large heap in
    /// proportion to the gain.
    /// </summary>
    internal const long MinGrowthBytes = 6 << 20;

    long polledAt = time.GetTimestamp();
    long allocated = memory.TotalAllocatedBytes;
    TimeSpan untilDue = QuietPeriod;

    /// <summary>The lowest memory usage since the last completed trim, or zero before the first one.</summary>
    long lowest;
    Task trimming = Task.CompletedTask;
    Step next;

    enum Step
    {
        TrimBuffers,
        Collect,
        Release,
    }

    /// <summary>Performs the next step if one is due, and returns the time until the next poll.</summary>
    public TimeSpan Poll()
    {
        try
        {
            Advance();
        }
        catch (IOException)
        {
            // Reading /proc fails while the process has no free file descriptor. The next poll repeats the step.
        }
        return PollInterval;
    }

    void Advance()
    {
        var elapsed = time.GetElapsedTime(polledAt);
        var allocatedBefore = allocated;
        var used = memory.PrivateBytes;
        (polledAt, allocated, lowest) = (time.GetTimestamp(), memory.TotalAllocatedBytes, Math.Min(lowest, used));
        untilDue -= elapsed;
        if (allocated - allocatedBefore > QuietBytesPerSecond * elapsed.TotalSeconds)
        {
            untilDue = QuietPeriod;
            next = Step.TrimBuffers;
        }
        if (untilDue <= TimeSpan.Zero)
            next = next switch
            {
                Step.TrimBuffers => TrimBuffersIfGrown(used),
                Step.Collect => Collect(),
                _ => Release(),
            };
    }

    Step TrimBuffersIfGrown(long used)
    {
        if (used - lowest < Math.Max(MinGrowthBytes, lowest / 8))
            return Step.TrimBuffers;
        trimming = trimBuffers();
        return Step.Collect;
    }

    /// <summary>Frees the garbage without a pause, which also reveals how much of the heap is live.</summary>
    Step Collect()
    {
        if (!trimming.IsCompleted)
            return Step.Collect;
        memory.StartBackgroundCollection();
        return Step.Release;
    }

    Step Release()
    {
        if (memory.IsCollecting)
            return Step.Release;
        memory.Release(compact: memory.HeapBytes <= MaxCompactedBytes);
        lowest = memory.PrivateBytes;
        untilDue = RepeatInterval;
        allocated = memory.TotalAllocatedBytes;
        return Step.TrimBuffers;
    }
}
