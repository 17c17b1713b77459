using System.Buffers.Binary;
using Store.Raft;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Time;

/// <summary>
/// A timestamp that records which revision was current at a given time, according to the leader's clock.
/// </summary>
/// <param name="TimeMs">The time in Unix milliseconds.</param>
/// <param name="IsFirst">
/// Whether this is the first timestamp in the history. The creation times of revisions up to this one are unknown.
/// </param>
public readonly record struct TimedRevision(Revision Revision, long TimeMs, bool IsFirst)
{
    const byte Format = 2;
    const int Bytes = 42;

    /// <summary>
    /// The number of the clock run. It is incremented whenever the wall clock jumps, so times never decrease within a
    /// run.
    /// </summary>
    public uint Run { get; init; }

    /// <summary>
    /// The era number. It is incremented when the time elapsed since the previous timestamp is unknown, such as after
    /// all members reboot.
    /// </summary>
    public uint Era { get; init; }

    /// <summary>
    /// The sum of all measured wall-clock jumps, in milliseconds. Offsets are comparable only within the same era.
    /// </summary>
    public long OffsetMs { get; init; }

    /// <summary>
    /// The time in milliseconds, corrected for the measured wall-clock jumps. Within an era, the difference between
    /// two values equals the elapsed time.
    /// </summary>
    public long SteadyMs => TimeMs - OffsetMs;

    ulong BootId { get; init; }

    long MonotonicMs { get; init; }

    /// <summary>Creates the timestamp for a clock reading.</summary>
    /// <param name="previous">The latest timestamp, or <c>null</c> if this is the first.</param>
    public static TimedRevision After(TimedRevision? previous, Revision revision, ClockReading clock)
    {
        var pair = new TimedRevision(revision, clock.WallMs, IsFirst: previous is null)
        {
            Era = 1,
            BootId = clock.BootId,
            MonotonicMs = clock.MonotonicMs,
        };
        if (previous is not { } last)
            return pair;
        var step = last.StepTo(clock);
        var isStep = step is < -Timeline.ToleranceMs or > Timeline.ToleranceMs;
        var elapsed = clock.WallMs - last.TimeMs;
        var continues = step is not null && !isStep && elapsed is >= -Timeline.ToleranceMs and < Timeline.ImplausibleMs;
        return pair with
        {
            TimeMs = !isStep && elapsed is >= -Timeline.ToleranceMs and < 0 ? last.TimeMs : clock.WallMs,
            Run = continues ? last.Run : last.Run + 1,
            Era = step is null ? last.Era + 1 : last.Era,
            OffsetMs = last.OffsetMs + (isStep ? step!.Value : 0),
        };
    }

    /// <summary>
    /// Returns how far the wall clock has jumped since this timestamp, in milliseconds, or <c>null</c> if that is
    /// unknown. The jump is the change in wall-clock time minus the time that actually elapsed.
    /// </summary>
    long? StepTo(ClockReading clock) =>
        clock.BootId != 0 && clock.BootId == BootId && clock.MonotonicMs >= MonotonicMs
            ? clock.WallMs - TimeMs - (clock.MonotonicMs - MonotonicMs)
        : clock.Estimate is { } estimate && estimate.Era == Era
            ? clock.WallMs - OffsetMs - (estimate.OriginMs + clock.MonotonicMs)
        : null;

    internal byte[] Encode()
    {
        var row = new byte[Bytes];
        row[0] = Format;
        row[1] = IsFirst ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(2), TimeMs);
        BinaryPrimitives.WriteUInt32BigEndian(row.AsSpan(10), Run);
        BinaryPrimitives.WriteUInt32BigEndian(row.AsSpan(14), Era);
        BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(18), OffsetMs);
        BinaryPrimitives.WriteUInt64BigEndian(row.AsSpan(26), BootId);
        BinaryPrimitives.WriteInt64BigEndian(row.AsSpan(34), MonotonicMs);
        return row;
    }

    /// <summary>Decodes an untrusted row, or returns <c>null</c> if it is malformed.</summary>
    internal static TimedRevision? TryDecode(Revision revision, ReadOnlySpan<byte> row) =>
        row is [Format, ..] && row.Length == Bytes ? Decode(revision, row) : null;

    internal static TimedRevision Decode(Revision revision, ReadOnlySpan<byte> row)
    {
        if (row.Length == 0 || row[0] != Format)
            throw new StateFormatException(row.Length == 0 ? (byte)0 : row[0], Format);
        Invariant.Require(row.Length == Bytes);
        return new(revision, BinaryPrimitives.ReadInt64BigEndian(row[2..]), row[1] == 1)
        {
            Run = BinaryPrimitives.ReadUInt32BigEndian(row[10..]),
            Era = BinaryPrimitives.ReadUInt32BigEndian(row[14..]),
            OffsetMs = BinaryPrimitives.ReadInt64BigEndian(row[18..]),
            BootId = BinaryPrimitives.ReadUInt64BigEndian(row[26..]),
            MonotonicMs = BinaryPrimitives.ReadInt64BigEndian(row[34..]),
        };
    }
}
