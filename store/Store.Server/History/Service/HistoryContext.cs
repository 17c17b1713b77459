using System.Globalization;
using Grpc.Core;
using Store.Protocol.History;
using Store.State;

namespace Store.Server;

/// <summary>One moment of the store, for one answer.</summary>
/// <param name="NowMs">Milliseconds since 1970.</param>
sealed record HistoryContext(
    HistoryReader History,
    Protocol.Etcdserverpb.ResponseHeader Header,
    StateView View,
    ResponseReservation Memory,
    AgentPool.Asker Agent,
    long NowMs,
    CancellationToken Ended
)
{
    static readonly long FirstMs = DateTimeOffset.MinValue.ToUnixTimeMilliseconds(),
        LastMs = DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>False for a moment that only backups can tell of.</summary>
    /// <exception cref="RpcException">It is in the future, ambiguous or out of range.</exception>
    public bool TryFind(PointInTime? moment, out ResolvedRevision found)
    {
        if (!IsInCalendar(moment))
            throw Refused("the moment is not between the years 1 and 9999: times and ages are in milliseconds");
        return History.Find(moment, out found) switch
        {
            ResolveError.None => true,
            ResolveError.TooOld => false,
            ResolveError.Ambiguous => throw Refused(
                AmbiguousTime.Explain(Name(moment), History.Candidates(moment!))
                    + ". Compare them with store history or store diff, and give a revision instead of the time"
            ),
            _ => throw Refused(
                $"{Name(moment)} is still to come: the newest revision is {History.Newest.Revision}"
                    + (
                        moment?.PointCase == PointInTime.PointOneofCase.TimeMs
                            ? $", and the member's clock shows {At(NowMs)}"
                            : ""
                    )
            ),
        };
    }

    /// <exception cref="RpcException">It says how far one can go.</exception>
    public ResolvedRevision Find(PointInTime? moment) => TryFind(moment, out var found) ? found : throw TooOld(moment);

    /// <param name="butBackups">Why they do not help.</param>
    public RpcException TooOld(PointInTime? moment, string butBackups = "") =>
        Refused(
            $"{Name(moment)} is too old: the history of this store begins with"
                + $" {Told(History.Oldest)}{(butBackups.Length > 0 ? "; " : "")}{butBackups}"
        );

    /// <summary>Before the first write there was nothing to go back to: whoever asks for that by a time has mistaken
    /// it.</summary>
    /// <exception cref="RpcException">Nothing had been written yet.</exception>
    public void RequireWritten(PointInTime? moment, ResolvedRevision found)
    {
        if (found.Revision == Revision.Initial.Value && moment?.PointCase != PointInTime.PointOneofCase.Revision)
            throw Refused(
                $"{Name(moment)} is before the first write: "
                    + $"the history of this store begins with {Told(History.Oldest)}; "
                    + "what was deleted since is told by store history --deleted"
            );
    }

    /// <summary>An age as the time that it stands for here.</summary>
    public PointInTime Settled(PointInTime moment) =>
        moment.PointCase == PointInTime.PointOneofCase.AgeMs ? new() { TimeMs = NowMs - moment.AgeMs } : moment;

    bool IsInCalendar(PointInTime? moment) =>
        moment?.PointCase switch
        {
            PointInTime.PointOneofCase.TimeMs => moment.TimeMs >= FirstMs && moment.TimeMs <= LastMs,
            PointInTime.PointOneofCase.AgeMs => moment.AgeMs >= NowMs - LastMs && moment.AgeMs <= NowMs - FirstMs,
            _ => true,
        };

    static RpcException Refused(string why) => new(new(StatusCode.OutOfRange, why));

    static string Name(PointInTime? moment) =>
        moment?.PointCase switch
        {
            PointInTime.PointOneofCase.Revision => $"revision {moment.Revision}",
            PointInTime.PointOneofCase.TimeMs => At(moment.TimeMs),
            _ => $"what was {TimeSpan.FromMilliseconds(moment?.AgeMs ?? 0)} ago",
        };

    static string Told(ResolvedRevision moment) => $"revision {moment.Revision}, of {At(moment.TimeMs)}";

    /// <summary>What is no time is told as the number that came.</summary>
    static string At(long timeMs) =>
        timeMs is >= 0 and < 253_402_300_800_000
            ? DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("u", CultureInfo.InvariantCulture)
            : timeMs.ToString(CultureInfo.InvariantCulture);
}
