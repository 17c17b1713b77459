using System.Collections.Concurrent;
using System.Diagnostics;
using Store.Protocol.Mvccpb;

namespace Chaos.Tests;

/// <summary>One watch on one stream, with the responses in the order of their arrival.</summary>
sealed record WatchRecord(string User, WatchCreateRequest Request, TimeSpan Start)
{
    /// <summary>Each call has the start of the watch as its start.</summary>
    public List<Call> Responses { get; } = [];
}

/// <summary>
/// What a client learned by listing a whole keyspace and then watching it. The journal proposes an order of the
/// changes. It is not trusted: every change needs a request that explains it, and all other responses must agree.
/// </summary>
/// <param name="First">The revision of the list.</param>
sealed record Journal(string Keyspace, long First, IReadOnlyList<KeyValue> Listed)
{
    public List<Event> Events { get; } = [];

    /// <summary>The revision through which the events are complete.</summary>
    public long Last { get; set; } = First;
}

/// <summary>The content of a keyspace in a cluster that was restored from the backups.</summary>
sealed record RestoredKeyspace(string Keyspace, long Revision, IReadOnlyList<KeyValue> Content);

sealed record RestoredLease(string Keyspace, long Id, long Ttl);

/// <summary>Everything but the keys of a cluster that was restored from the backups.</summary>
/// <param name="Target">The flag that selected the recovery point.</param>
/// <param name="StateRevision">The revision at which the backup that contains the point ends.</param>
/// <param name="Facts">The users, roles and tenants.</param>
sealed record RestoredState(
    string Target,
    long Revision,
    long StateRevision,
    IReadOnlySet<string> Facts,
    IReadOnlyList<RestoredLease> Leases
)
{
    /// <summary>The tenants that were being changed, and so could not list their leases.</summary>
    public IReadOnlyList<string> FencedTenants { get; init; } = [];
}

/// <summary>Everything that clients and administrators observed. The checks have no other input.</summary>
sealed class History
{
    readonly Stopwatch clock = Stopwatch.StartNew();

    public DateTimeOffset Started { get; } = DateTimeOffset.UtcNow;
    public TimeSpan Now => clock.Elapsed;

    public ConcurrentQueue<Call> Calls { get; } = [];
    public ConcurrentQueue<WatchRecord> Watches { get; } = [];

    /// <summary>A keyspace gets another journal whenever its watch is canceled as compacted.</summary>
    public ConcurrentQueue<Journal> Journals { get; } = [];
    public ConcurrentQueue<RestoredKeyspace> Restored { get; } = [];
    public ConcurrentQueue<RestoredState> RestoredStates { get; } = [];

    /// <summary>The faults, operations and process exits.</summary>
    public ConcurrentQueue<(TimeSpan Time, string Text)> Timeline { get; } = [];

    /// <summary>The periods in which a tenant's history may have been compacted before its backup.</summary>
    public ConcurrentQueue<(TimeSpan Start, TimeSpan End)> EarlyCompactions { get; } = [];

    /// <summary>The violations that need no analysis, such as a crash.</summary>
    public ConcurrentQueue<Violation> Failures { get; } = [];

    public IEnumerable<Call> CallsAndWatchResponses => Calls.Concat(Watches.SelectMany(watch => watch.Responses));

    public void Note(string text) => Timeline.Enqueue((Now, text));

    public void Fail(Guarantee guarantee, string description) => Failures.Enqueue(new(guarantee, Now, description));

    /// <summary>Returns the calls with one type of request that may have taken effect.</summary>
    public IEnumerable<(Call Call, T Request)> Attempts<T>() =>
        Calls
            .Where(call => call.Request is T && call.Outcome != Outcome.Rejected)
            .Select(call => (call, (T)call.Request));
}
