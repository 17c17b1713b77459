using System.Globalization;
using Grpc.Core;
using Store.Api.Backups;
using Store.Protocol.History;
using Store.State.History;
using Store.State.Mvcc;
using Store.State.Time;
using static Store.Protocol.History.PointInTime;

namespace Store.History.Service;

/// <summary>
/// Resolves points in time to revisions in the member's history. Also creates the errors that are returned when a point
/// in time cannot be resolved.
/// </summary>
public readonly struct RevisionResolver(HistoryReader reader)
{
    static readonly long FirstMs = DateTimeOffset.MinValue.ToUnixTimeMilliseconds(),
        LastMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    long NowMs => reader.Clock.WallMs;

    /// <summary>Resolves a point in time. Returns <c>false</c> if the revision is compacted.</summary>
    /// <param name="point">The point in time, or <c>null</c> for the current revision.</param>
    /// <exception cref="RpcException">The point is in the future, ambiguous or out of range.</exception>
    public bool TryResolve(PointInTime? point, out ResolvedRevision resolved)
    {
        if (!IsInValidRange(point))
            throw OutOfRange("the time must be between the years 1 and 9999; times and ages are in milliseconds");
        var clock =
            point?.PointCase == PointOneofCase.TimeMs ? $", and the member's current time is {Time(NowMs)}" : "";
        return reader.Find(point, out resolved) switch
        {
            ResolveError.None => true,
            ResolveError.TooOld => false,
            ResolveError.Ambiguous => throw OutOfRange(
                AmbiguousTime.Explain(Name(point), reader.Candidates(point!))
                    + ". Compare these revisions with 'store history' or 'store diff', and specify a revision instead"
                    + " of a time"
            ),
            _ => throw OutOfRange(
                $"{Name(point)} is in the future: the latest revision is {reader.Newest.Revision}{clock}"
            ),
        };
    }

    public ResolvedRevision Resolve(PointInTime? point) => TryResolve(point, out var at) ? at : throw TooOld(point);

    /// <summary>
    /// Creates the error for a compacted point in time. If the member retains it, the error names the required role.
    /// </summary>
    /// <param name="backupError">The reason why the backups cannot serve the request either.</param>
    public RpcException TooOld(PointInTime? point, string? backupError = null) =>
        reader.IsRetained(point)
            ? AgentErrors.RoleRequired
            : OutOfRange($"{Name(point)} is too old: {HistoryStart}{(backupError is null ? "" : "; ")}{backupError}");

    /// <summary>Returns whether a time or age has selected the revision at which the caller's keyspace began.</summary>
    public bool IsTimeOfFirstRevision(PointInTime? point, ResolvedRevision resolved) =>
        point?.PointCase != PointOneofCase.Revision
        && resolved.Revision == Math.Max(Revision.Initial.Value, reader.Scope.Created);

    /// <summary>
    /// Creates the error for a time before the first write. Such a time is probably a mistake, and restoring to it
    /// would delete every key in the range.
    /// </summary>
    public RpcException BeforeFirstWrite(PointInTime? point) =>
        OutOfRange(
            $"{Name(point)} is before the first write: {HistoryStart}; to list keys that were deleted since then,"
                + $" run 'store history --deleted'"
        );

    /// <summary>Creates the error for a point in time at which the caller's tenant did not exist yet.</summary>
    public RpcException BeforeCreation(PointInTime? point) =>
        OutOfRange($"{Name(point)} is too old: the tenant was created after revision {reader.Scope.Created}");

    /// <summary>
    /// Converts a relative time, such as 10 minutes ago, to an absolute time using this member's clock.
    /// </summary>
    public PointInTime ToAbsolute(PointInTime point) =>
        point.PointCase == PointOneofCase.AgeMs ? new() { TimeMs = NowMs - point.AgeMs } : point;

    string HistoryStart =>
        $"the store's history starts at revision {reader.Oldest.Revision} ({Time(reader.Oldest.TimeMs)})";

    bool IsInValidRange(PointInTime? point) =>
        point?.PointCase switch
        {
            PointOneofCase.TimeMs => point.TimeMs >= FirstMs && point.TimeMs <= LastMs,
            PointOneofCase.AgeMs => point.AgeMs >= NowMs - LastMs && point.AgeMs <= NowMs - FirstMs,
            _ => true,
        };

    static RpcException OutOfRange(string message) => new(new Status(StatusCode.OutOfRange, message));

    static string Name(PointInTime? point) =>
        point?.PointCase switch
        {
            PointOneofCase.Revision => $"revision {point.Revision}",
            PointOneofCase.TimeMs => Time(point.TimeMs),
            _ => $"the time {TimeSpan.FromMilliseconds(point?.AgeMs ?? 0)} ago",
        };

    static string Time(long timeMs) =>
        timeMs >= 0 && timeMs <= LastMs
            ? DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("u", CultureInfo.InvariantCulture)
            : timeMs.ToString(CultureInfo.InvariantCulture);
}
