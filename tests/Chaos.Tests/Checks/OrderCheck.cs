namespace Chaos.Tests;

/// <summary>Checks that revisions agree with real time. With <see cref="Replay"/>, this is linearizability.</summary>
static class OrderCheck
{
    public static IEnumerable<Violation> CheckRealTime(History history, Sightings sightings) =>
        from call in history.Calls
        where call is { IsLinearizable: true, Outcome: Outcome.Acknowledged }
        let earlier = sightings.HighestBefore(call.Start)
        where earlier?.Revision > (call.ChangedKeys ? call.Revision - 1 : call.Revision)
        select new Violation(
            Guarantee.RealTimeOrder,
            call.End,
            $"A request ran at revision {call.Revision}, although a client had already seen {earlier.Revision}.",
            earlier,
            call
        );

    /// <summary>
    /// etcd notifies watchers just before it makes a write readable (watchableStoreTxnWrite.End), so its events do not
    /// count as revisions that the member has shown.
    /// </summary>
    public static IEnumerable<Violation> CheckMembers(History history, Product product) =>
        from member in history.CallsAndWatchResponses.GroupBy(call => call.Member)
        let sightings = new Sightings(
            member.Where(call => product == Product.Store || call.Response is not WatchResponse { Events.Count: > 0 })
        )
        from call in member
        // A member that cannot serve still reports its status, together with the reason.
        where
            call.Response
                is RangeResponse
                    or StatusResponse { Errors: [] }
                    or WatchResponse { Created: true, Canceled: false }
            || call is { IsReadOnlyTransaction: true, Outcome: Outcome.Acknowledged }
        let earlier = sightings.HighestBefore(call.Start)
        where earlier?.Revision > call.Revision
        select new Violation(
            Guarantee.MonotonicRevision,
            call.End,
            $"The revision of {member.Key} went back from {earlier.Revision} to {call.Revision}.",
            earlier,
            call
        );

    /// <summary>Compares writes across keyspaces, which share one sequence of revisions.</summary>
    public static IEnumerable<Violation> CheckUniqueRevisions(History history) =>
        from writes in history.Calls.Where(call => call.ChangedKeys).GroupBy(call => call.Revision)
        where writes.Skip(1).Any()
        select new Violation(
            Guarantee.Serializability,
            writes.Max(call => call.End),
            $"Several writes were acknowledged at revision {writes.Key}.",
            [.. writes]
        );
}
