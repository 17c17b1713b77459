using System.Diagnostics;
using System.Numerics;
using Store.Rpc.FlowControl;

namespace Store.Rpc.SlowLog;

/// <summary>
/// The unary calls that are under way. Entering and leaving take one atomic operation each, and allocate nothing: every
/// request pays for them, and hardly any is ever looked at.
/// </summary>
public sealed class RunningRequests
{
    const int Groups = 64;

    /// <summary>As many as a number has bits.</summary>
    const int Places = 64;

    /// <summary>More are not listed. Nothing else differs for them.</summary>
    public const int ListedMax = Groups * Places;

    readonly Group[] groups = [.. Enumerable.Range(0, Groups).Select(_ => new Group())];

    public RunningRequest Enter(string path, Client client, long now, KeyFinder? findKey = null)
    {
        var request = Take() ?? new(null, 0);
        request.Begin(path, client, now, findKey);
        return request;
    }

    RunningRequest? Take()
    {
        var first = Environment.CurrentManagedThreadId;
        for (var i = 0; i < Groups; i++)
            if (groups[(first + i) % Groups].Take() is { } request)
                return request;
        return null;
    }

    /// <summary>The oldest first.</summary>
    public IReadOnlyList<RequestLine> Now(Func<RunningRequest, string> stepOf)
    {
        var lines = new List<RequestLine>();
        foreach (var request in groups.SelectMany(group => group.Taken))
        {
            var started = request.Started;
            var line = new RequestLine(
                Stopwatch.GetElapsedTime(started),
                request.Path,
                stepOf(request),
                request.Client.Name,
                request.MessageBytes,
                request.Key
            );
            // Nobody holds it still: it may have ended while it was read, and be another one by now.
            Interlocked.MemoryBarrier();
            if (started != 0 && request.Started == started)
                lines.Add(line);
        }
        lines.Sort((one, other) => other.Age.CompareTo(one.Age));
        return lines;
    }

    /// <summary>Some requests that are used again and again, and a bit for each that is taken.</summary>
    public sealed class Group
    {
        readonly RunningRequest?[] requests = new RunningRequest?[Places];
        ulong taken;

        public IEnumerable<RunningRequest> Taken =>
            requests.Where((request, place) => request is not null && (Volatile.Read(ref taken) >> place & 1) != 0)!;

        /// <summary>Null when all are taken.</summary>
        public RunningRequest? Take()
        {
            while (true)
            {
                var before = Volatile.Read(ref taken);
                if (before == ulong.MaxValue)
                    return null;
                var place = BitOperations.TrailingZeroCount(~before);
                if (Interlocked.CompareExchange(ref taken, before | (1UL << place), before) == before)
                    return requests[place] ??= new(this, place);
            }
        }

        public void GiveBack(int place) => Interlocked.And(ref taken, ~(1UL << place));
    }
}

/// <param name="Step">What it waits for.</param>
public readonly record struct RequestLine(
    TimeSpan Age,
    string Method,
    string Step,
    string From,
    long Bytes,
    string Key
);
