using System.Globalization;
using Grpc.Core;
using Store.Protocol.History;
using Store.State;
using static Store.Protocol.History.PointInTime;

namespace Store.History.Service;

/// <summary>Resolves points in time to revisions of the member's history, and explains why that fails.</summary>
public readonly struct RevisionResolver(HistoryReader reader)
{
    static readonly long FirstMs = DateTimeOffset.MinValue.ToUnixTimeMilliseconds(),
        LastMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    long NowMs => reader.Clock.WallMs;

    /// <summary>Returns false if the revision is compacted.</summary>
    /// <param name="point">Null for the current revision.</param>
    /// <exception cref="RpcException">The point is in the future, ambiguous or out of range.</exception>
    public bool TryResolve(PointInTime? point, out ResolvedRevision resolved)
    {
        if (!IsInCalendar(point))
            throw OutOfRange("the moment is not between the years 1 and 9999: times and ages are in milliseconds");
        var clock = point?.PointCase == PointOneofCase.TimeMs ? $", and the member's clock shows {Time(NowMs)}" : "";
        return reader.Find(point, out resolved) switch
        {
            ResolveError.None => true,
            ResolveError.TooOld => false,
            ResolveError.Ambiguous => throw OutOfRange(
                AmbiguousTime.Explain(Name(point), reader.Candidates(point!))
                    + ". Compare them with store history or store diff, and give a revision instead of the time"
            ),
            _ => throw OutOfRange(
                $"{Name(point)} is still to come: the newest revision is {reader.Newest.Revision}{clock}"
            ),
        };
    }

    public ResolvedRevision Resolve(PointInTime? point) => TryResolve(point, out var at) ? at : throw TooOld(point);

    /// <param name="backupError">Why the backups cannot serve the request either.</param>
    public RpcException TooOld(PointInTime? point, string? backupError = null) =>
        OutOfRange($"{Name(point)} is too old: {Beginning}{(backupError is null ? "" : "; ")}{backupError}");

    /// <summary>A time before the first write is probably a mistake, and restoring to it would empty the range.
    /// </summary>
    public void RequireAfterFirstWrite(PointInTime? point, ResolvedRevision resolved)
    {
        if (resolved.Revision == Revision.Initial.Value && point?.PointCase != PointOneofCase.Revision)
            throw OutOfRange(
                $"{Name(point)} is before the first write: {Beginning}; "
                    + "what was deleted since is told by store history --deleted"
            );
    }

    /// <summary>Converts an age to a time by this member's clock.</summary>
    public PointInTime ToAbsolute(PointInTime point) =>
        point.PointCase == PointOneofCase.AgeMs ? new() { TimeMs = NowMs - point.AgeMs } : point;

    string Beginning =>
        $"the history of this store begins with revision {reader.Oldest.Revision}, of {Time(reader.Oldest.TimeMs)}";

    bool IsInCalendar(PointInTime? point) =>
        point?.PointCase switch
        {
            PointOneofCase.TimeMs => point.TimeMs >= FirstMs && point.TimeMs <= LastMs,
            PointOneofCase.AgeMs => point.AgeMs >= NowMs - LastMs && point.AgeMs <= NowMs - FirstMs,
            _ => true,
        };

    static RpcException OutOfRange(string message) => new(new(StatusCode.OutOfRange, message));

    static string Name(PointInTime? point) =>
        point?.PointCase switch
        {
            PointOneofCase.Revision => $"revision {point.Revision}",
            PointOneofCase.TimeMs => Time(point.TimeMs),
            _ => $"what was {TimeSpan.FromMilliseconds(point?.AgeMs ?? 0)} ago",
        };

    static string Time(long timeMs) =>
        timeMs >= 0 && timeMs <= LastMs
            ? DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("u", CultureInfo.InvariantCulture)
            : timeMs.ToString(CultureInfo.InvariantCulture);
}
