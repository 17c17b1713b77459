using Microsoft.Extensions.Time.Testing;
using Store.Memory;
using Xunit;
using static Store.Memory.IdleTrimmer;

namespace Store.Server.Tests;

public sealed class IdleTrimmerTests
{
    const long MiB = 1 << 20,
        Quiet = QuietBytesPerSecond,
        Busy = 2 * QuietBytesPerSecond;

    static readonly TimeSpan UntilTrimmed = QuietPeriod + 2 * PollInterval;
    static readonly Call[] FullTrim = [Call.TrimBuffers, Call.Collect, Call.Compact];

    readonly FakeTimeProvider time = new();
    readonly FakeMemory memory = new() { PrivateBytes = 40 * MiB };
    readonly IdleTrimmer trimmer;
    Task flush = Task.CompletedTask;

    public IdleTrimmerTests() => trimmer = new(memory, TrimBuffersAsync, time);

    enum Call
    {
        TrimBuffers,
        Collect,
        Compact,
        Release,
    }

    [Fact]
    public void A_member_is_trimmed_only_after_it_has_been_quiet_for_the_whole_period()
    {
        Assert.Empty(Run(2 * RepeatInterval, Busy));
        Assert.Empty(Run(QuietPeriod - PollInterval, Quiet));
        Assert.Empty(Run(PollInterval, Busy));
        Assert.Empty(Run(QuietPeriod - PollInterval, Quiet));
        Assert.Equal(FullTrim, Run(3 * PollInterval, Quiet));
    }

    [Fact]
    public void A_trim_is_abandoned_when_load_returns_and_starts_over_afterward()
    {
        Assert.Equal([Call.TrimBuffers, Call.Collect], Run(QuietPeriod + PollInterval, Quiet));
        Assert.Empty(Run(PollInterval, Busy));
        Assert.Equal(FullTrim, Run(UntilTrimmed, Quiet));
    }

    [Fact]
    public void The_collection_waits_for_a_slow_flush()
    {
        var flushed = new TaskCompletionSource();
        flush = flushed.Task;
        Assert.Equal([Call.TrimBuffers], Run(10 * UntilTrimmed, Quiet));
        flushed.SetResult();
        Assert.Equal([Call.Collect, Call.Compact], Run(2 * PollInterval, Quiet));
    }

    [Fact]
    public void A_large_heap_is_collected_in_the_background_and_never_compacted()
    {
        (memory.HeapBytes, memory.IsCollecting) = (MaxCompactedBytes + 1, true);
        Assert.Equal([Call.TrimBuffers, Call.Collect], Run(10 * UntilTrimmed, Quiet));
        memory.IsCollecting = false;
        Assert.Equal([Call.Release], Run(PollInterval, Quiet));
    }

    [Theory]
    [InlineData(40 * MiB, MinGrowthBytes)]
    [InlineData(8_000 * MiB, 1_000 * MiB)]
    public void A_burst_is_followed_by_a_trim_only_if_memory_has_grown_enough(long size, long growth)
    {
        memory.PrivateBytes = size;
        Run(UntilTrimmed, Quiet);
        memory.PrivateBytes += growth - 1;
        Run(PollInterval, Busy);
        Assert.Empty(Run(2 * RepeatInterval, Quiet));
        memory.PrivateBytes++;
        Run(PollInterval, Busy);
        Assert.Equal(FullTrim, Run(UntilTrimmed, Quiet));
    }

    [Fact]
    public void A_member_that_grows_while_it_is_quiet_is_trimmed_once_per_repeat_interval()
    {
        Run(UntilTrimmed, Quiet);
        memory.PrivateBytes *= 2;
        Assert.Empty(Run(RepeatInterval - PollInterval, Quiet));
        Assert.Equal(FullTrim, Run(3 * PollInterval, Quiet));
    }

    Task TrimBuffersAsync()
    {
        memory.Calls.Add(Call.TrimBuffers);
        return flush;
    }

    /// <summary>Polls for the duration and returns the calls that the trimmer made.</summary>
    List<Call> Run(TimeSpan duration, long bytesPerSecond)
    {
        memory.Calls = [];
        for (var left = duration; left > TimeSpan.Zero; left -= trimmer.Poll())
        {
            time.Advance(PollInterval);
            memory.TotalAllocatedBytes += bytesPerSecond * (long)PollInterval.TotalSeconds;
        }
        return memory.Calls;
    }

    sealed class FakeMemory : IProcessMemory
    {
        public List<Call> Calls { get; set; } = [];
        public long TotalAllocatedBytes { get; set; }
        public long PrivateBytes { get; set; }
        public long HeapBytes { get; set; }
        public bool IsCollecting { get; set; }

        public void StartBackgroundCollection() => Calls.Add(Call.Collect);

        public void Release(bool compact) => Calls.Add(compact ? Call.Compact : Call.Release);
    }
}
