using System.Diagnostics;
using System.Numerics;
using Store.Rpc.FlowControl;

namespace Store.Rpc.SlowLog;

/// <summary>
/// Tracks the in-flight unary calls. Adding or removing a call takes one atomic operation and no allocation. The design
/// favors cheap updates, because every request updates the list and the list is rarely read.
/// </summary>
public sealed class RunningRequests
{
    const int GroupCount = 64;

    /// <summary>The number of slots in a group, one for each bit of its 64-bit mask.</summary>
    const int SlotsPerGroup = 64;

    /// <summary>
    /// The maximum number of listed requests. Additional requests are served normally but are not listed.
    /// </summary>
    public const int MaxListedRequests = GroupCount * SlotsPerGroup;

    readonly Group[] groups = [.. Enumerable.Range(0, GroupCount).Select(_ => new Group())];

    public RunningRequest Enter(string path, Client client, long now, KeyFinder? findKey = null)
    {
        var request = TryRent() ?? new RunningRequest(group: null, slot: 0);
        request.Begin(path, client, now, findKey);
        return request;
    }

    RunningRequest? TryRent()
    {
        var first = Environment.CurrentManagedThreadId;
        for (var i = 0; i < GroupCount; i++)
            if (groups[(first + i) % GroupCount].TryRent() is { } request)
                return request;
        return null;
    }

    /// <summary>Returns a snapshot of the in-flight requests, oldest first.</summary>
    public IReadOnlyList<RequestSnapshot> GetSnapshot(Func<RunningRequest, string> stepOf)
    {
        var lines = new List<RequestSnapshot>();
        foreach (var request in groups.SelectMany(group => group.InUse))
        {
            var started = request.Started;
            var line = new RequestSnapshot(
                Stopwatch.GetElapsedTime(started),
                request.Path,
                stepOf(request),
                request.Client.Name,
                request.MessageBytes,
                request.Key
            );
            // The request object is read without a lock, so its call may have completed and the object may have been
            // reused in the meantime.
            Interlocked.MemoryBarrier();
            if (started != 0 && request.Started == started)
                lines.Add(line);
        }
        lines.Sort((one, other) => other.Age.CompareTo(one.Age));
        return lines;
    }

    /// <summary>A fixed pool of reusable request objects, with a bitmask of the slots in use.</summary>
    public sealed class Group
    {
        readonly RunningRequest?[] requests = new RunningRequest?[SlotsPerGroup];
        ulong usedSlots;

        public IEnumerable<RunningRequest> InUse =>
            requests.Where((request, slot) => request is not null && (Volatile.Read(ref usedSlots) >> slot & 1) != 0)!;

        /// <summary>Rents a request object, or returns <c>null</c> if all slots are in use.</summary>
        public RunningRequest? TryRent()
        {
            while (true)
            {
                var before = Volatile.Read(ref usedSlots);
                if (before == ulong.MaxValue)
                    return null;
                var slot = BitOperations.TrailingZeroCount(~before);
                if (Interlocked.CompareExchange(ref usedSlots, before | (1UL << slot), before) == before)
                    return requests[slot] ??= new(this, slot);
            }
        }

        public void Return(int slot) => Interlocked.And(ref usedSlots, ~(1UL << slot));
    }
}

/// <summary>A snapshot of one in-flight request.</summary>
/// <param name="Step">The current step of the request.</param>
public readonly record struct RequestSnapshot(
    TimeSpan Age,
    string Method,
    string Step,
    string From,
    long Bytes,
    string Key
);
