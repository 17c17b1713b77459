using Microsoft.AspNetCore.Http;

namespace Store.Server;

/// <summary>What the clients of a member share, and how each gets its part.</summary>
public sealed class Sharing
{
    internal Sharing(SharingOptions options, MemoryBudget budget, long answerBytes, TimeProvider time)
    {
        Requests = Admission.OfRequests(options, budget.Proposals, time);
        Clients = new(budget.Clients);
        Memory = Admission.OfBytes(answerBytes, time);
        Arrivals = Admission.OfBytes(Math.Min(answerBytes, budget.Proposals), time);
        Events = Admission.OfMessages(answerBytes, time);
        PastEvents = Admission.OfLongReads(time);
        Json = Admission.OfMessages(answerBytes, time);
        Snapshots = Admission.OfSnapshots(budget.Snapshots, time);
        SnapshotBufferBytes = budget.SnapshotBuffer;
        LongReads = new(budget.State);
        Patience = new(options.AnswerTimeout, time);
    }

    /// <summary>Requests, streams, watchers and buffers.</summary>
    internal ClientMemory Clients { get; }

    /// <summary>Requests that are worked on, and turns of watches.</summary>
    internal Admission Requests { get; }

    /// <summary>Bytes of large answers.</summary>
    internal Admission Memory { get; }

    /// <summary>
    /// Bytes of large requests that have not had their turn. Not of <see cref="Memory"/>: those that had their turn
    /// wait for that, and each would wait for the other.
    /// </summary>
    internal Admission Arrivals { get; }

    /// <summary>Bytes of large events on their way to watchers. Not of <see cref="Memory"/>: a watcher that pauses
    /// would keep its client from reading.</summary>
    internal Admission Events { get; }

    /// <summary>Turns of watches that read events from the disk. Thousands of watchers may start in the past at once,
    /// and would leave no thread to others.</summary>
    internal Admission PastEvents { get; }

    /// <summary>The same of large messages that the gateway sends as JSON. The call behind it may hold something of all
    /// the others, and waits for the gateway.</summary>
    internal Admission Json { get; }

    /// <summary>Snapshots that are sent. Each may take hours on a thin line, which other large answers must not wait
    /// for.</summary>
    internal Admission Snapshots { get; }

    /// <inheritdoc cref="MemoryBudget.SnapshotBuffer"/>
    internal int SnapshotBufferBytes { get; }

    internal LongReads LongReads { get; }

    internal Patience Patience { get; }

    /// <summary>With watchers, for a large event.</summary>
    internal Patience EventPatience => Patience with { Held = Events };

    /// <summary>The same of a large message as JSON.</summary>
    internal Patience JsonPatience => Patience with { Held = Json };

    /// <summary>With those who take a snapshot. Whoever passes it on may have to wait for another thin line.</summary>
    internal Patience SnapshotPatience => Patience with { Held = Snapshots };

    /// <summary>For a stream to do a piece of work.</summary>
    internal ClientTurns TurnsOf(HttpContext http) => new(Requests, ConnectedClient.Of(http).Requests);

    /// <summary>For a large request to arrive.</summary>
    internal ClientTurns ArrivalsOf(HttpContext http) => new(Arrivals, ConnectedClient.Of(http).Arrivals);

    /// <summary>For a large event to be sent.</summary>
    internal ClientTurns EventsOf(HttpContext http) => new(Events, ConnectedClient.Of(http).Events);

    /// <summary>For a watch to read events from the disk.</summary>
    internal ClientTurns PastEventsOf(HttpContext http) => new(PastEvents, ConnectedClient.Of(http).PastEvents);

    /// <summary>For a large message to be sent as JSON.</summary>
    internal ClientTurns JsonOf(HttpContext http) => new(Json, ConnectedClient.Of(http).Json);

    /// <summary>For a snapshot to be sent.</summary>
    internal ClientTurns SnapshotsOf(HttpContext http) => new(Snapshots, ConnectedClient.Of(http).Snapshots);
}

/// <summary>Where the work of one client's stream waits for its turn; the default never waits.</summary>
readonly record struct ClientTurns(Admission? Admission, Share? Who)
{
    public ValueTask<Admission.Lease> EnterAsync(CancellationToken cancellationToken, long cost = 1) =>
        Admission?.EnterAsync(Who!, cost, cancellationToken) ?? default;
}
