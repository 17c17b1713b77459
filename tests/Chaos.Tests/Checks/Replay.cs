using Google.Protobuf;
using Store.Protocol.History;
using Store.Protocol.Mvccpb;
using Store.Protocol.V3lockpb;
using Testing.Model;

namespace Chaos.Tests;

/// <summary>
/// Executes the requests of one journal on the reference model, in the order of their revisions, and compares all
/// responses. Because every response names its revision, no search for a valid order is needed.
/// </summary>
/// <example>
/// In the journal, revision 8 puts "v3". If a write was acknowledged at revision 8, it must produce that event.
/// Otherwise, a write of "v3" must have an unknown outcome, and must not have explained another revision. Then every
/// read with revision 8 in its header must equal the model's.
/// </example>
sealed class Replay
{
    readonly Journal journal;
    readonly Sightings sightings;
    readonly List<Call> calls;
    readonly PossibleWrites possible;

    public Replay(Journal journal, History history, Sightings sightings)
    {
        this.journal = journal;
        this.sightings = sightings;
        calls = [.. history.Calls.Where(call => call.Keyspace == journal.Keyspace)];
        possible = new PossibleWrites(calls);
        Model = new ModelStore { Revision = journal.First };
        foreach (var listed in journal.Listed)
            Model.Import(listed);
        foreach (var grant in calls.Select(call => call.Request).OfType<LeaseGrantRequest>())
            Model.Grant(grant);
        Last = journal.Last;
        Violation = Run();
    }

    public ModelStore Model { get; }
    public string Keyspace => journal.Keyspace;
    public long First => journal.First;

    /// <summary>The last revision at which the model is valid.</summary>
    public long Last { get; private set; }

    /// <summary>The first contradiction, after which the replay stopped.</summary>
    public Violation? Violation { get; }

    /// <summary>The number of responses that were compared with the model.</summary>
    public int Compared { get; private set; }

    /// <summary>The revision that deleted the keys of each lease.</summary>
    public Dictionary<long, long> LeaseEnds { get; } = [];

    public bool Covers(string keyspace, long revision) => keyspace == Keyspace && First <= revision && revision <= Last;

    static bool IsWrite(Call call) => call.ChangedKeys || call.Response is RestoreResponse { Revisions.Count: > 0 };

    Violation? Run()
    {
        var events = journal.Events.ToLookup(change => change.Kv.ModRevision);
        var responses = calls.Where(call => Covers(Keyspace, call.Revision)).ToLookup(call => call.Revision);
        foreach (var revision in events.Select(each => each.Key).Union(responses.Select(each => each.Key)).Order())
        {
            var violation =
                revision > First
                    ? Apply(revision, [.. events[revision]], responses[revision].FirstOrDefault(IsWrite))
                    : null;
            violation ??= responses[revision]
                .Where(call => !IsWrite(call))
                .Select(Evaluate)
                .FirstOrDefault(found => found is not null);
            if (violation is null)
                continue;
            Last = revision - 1;
            return violation;
        }
        return null;
    }

    Violation? Apply(long revision, List<Event> events, Call? write)
    {
        Model.Revision = revision - 1;
        if (write is null)
            return events is [] ? null : Explain(revision, events);
        var expected = Model.Execute(write.Request);
        if (write.Request is not RestoreRequest && Compare(write, expected) is { } mismatch)
            return mismatch;
        var difference = WatchCheck.FindDifference([.. Model.EventsBetween(revision - 1, revision)], events);
        return difference is null ? null : new(Guarantee.Watches, write.End, difference, write);
    }

    Violation? Explain(long revision, List<Event> events)
    {
        var seen = sightings.FirstSeen(revision);
        if (possible.TryUse(events, seen, write => Produces(() => Model.Execute(write))))
            return null;
        if (
            Model.Live.GetValueOrDefault(events[0].Kv.Key.ToStringUtf8()) is { Lease: not 0 and var lease }
            && Produces(() => Model.Revoke(lease))
        )
        {
            LeaseEnds[lease] = revision;
            return null;
        }
        return new(
            Guarantee.AtMostOnce,
            seen,
            $"No request explains revision {revision} of {Keyspace}: {MessageText.Of(events)}",
            [.. calls.Where(call => PossibleWrites.ValuesOf(call.Request).Contains(events[0].Kv.Value))]
        );

        bool Produces(Action change)
        {
            change();
            if (Model.EventsBetween(revision - 1, revision).SequenceEqual(events))
                return true;
            Model.RollBack(revision - 1);
            return false;
        }
    }

    /// <summary>Checks a response that must hold in the state at its revision.</summary>
    Violation? Evaluate(Call call)
    {
        Model.Revision = call.Revision;
        return call.Request switch
        {
            RangeRequest { Revision: > 0 } range when range.Revision < First => null,
            RangeRequest or DeleteRangeRequest or TxnRequest => Compare(call, Model.Execute(call.Request)),
            LockRequest when LockHolder() != ((LockResponse)call.Response!).Key => new(
                Guarantee.Locks,
                call.End,
                $"A client acquired the lock while its holder was {MessageText.Of(LockHolder())}.",
                call
            ),
            UnlockRequest unlock when Model.Live.ContainsKey(unlock.Key.ToStringUtf8()) => new(
                Guarantee.Locks,
                call.End,
                "An unlock left its key.",
                call
            ),
            LeaseRevokeRequest revoke when Model.Live.Values.Any(kv => kv.Lease == revoke.ID) => new(
                Guarantee.Leases,
                call.End,
                "A revoked lease still has keys.",
                call
            ),
            _ => null,
        };
    }

    ByteString? LockHolder() =>
        ((RangeResponse)Model.Execute(Keys.Locks.Read())!).Kvs.MinBy(kv => kv.CreateRevision)?.Key;

    Violation? Compare(Call call, IMessage? expected)
    {
        Compared++;
        return Equals(ModelRequests.WithoutHeaders(expected), ModelRequests.WithoutHeaders(call.Response))
            ? null
            : new(Guarantee.Serializability, call.End, $"The model responds with {MessageText.Of(expected)}.", call);
    }
}
