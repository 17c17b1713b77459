using System.Buffers.Binary;
using Microsoft.Extensions.Logging;
using Store.State.Time;
using Store.Telemetry.Throttling;

namespace Store.Node.Clocks;

/// <summary>Reads the wall clock together with the monotonic clock, and logs wall clock jumps.</summary>
/// <param name="sinceBoot">
/// The monotonic clock. Unlike the timestamps of <paramref name="time"/>, it must keep running while the machine is
/// suspended. Otherwise, a suspend would be recorded as a clock jump.
/// </param>
sealed partial class MemberClock(TimeProvider time, Func<TimeSpan> sinceBoot, ILogger logger)
{
    /// <summary>
    /// The kernel's boot ID. All processes share the monotonic clock until the next reboot, so clock jumps can be
    /// measured across member restarts.
    /// </summary>
    static readonly ulong BootId = ReadBootId();

    readonly TokenBucket steps = TokenBucket.ForLogLines(time);
    long? differenceMs;

    /// <summary>Reads both clocks. This method is thread-safe.</summary>
    public ClockReading Read() =>
        new(time.GetUtcNow().ToUnixTimeMilliseconds(), (long)sinceBoot().TotalMilliseconds, BootId);

    /// <summary>
    /// Reads both clocks and logs a warning if the wall clock has jumped. Must be called on the consensus thread.
    /// </summary>
    public ClockReading ReadForTick()
    {
        var reading = Read();
        var difference = reading.WallMs - reading.MonotonicMs;
        if (difference - differenceMs is { } step && Math.Abs(step) > Timeline.ToleranceMs && steps.TryAcquire())
            ClockStepped(logger, step / 1_000);
        differenceMs = difference;
        return reading;
    }

    static ulong ReadBootId()
    {
        try
        {
            return Guid.TryParse(File.ReadAllText("/proc/sys/kernel/random/boot_id"), out var id)
                ? BinaryPrimitives.ReadUInt64LittleEndian(id.ToByteArray())
                : 0;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return 0;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the wall clock jumped by {Seconds} s; times near the jump may be reported as ambiguous"
    )]
    static partial void ClockStepped(ILogger logger, long seconds);
}
