namespace Store.State.Replicas;

/// <summary>
/// Tracks the requests proposed by this member whose outcome is not known yet. All requests have the same timeout, so
/// they expire in arrival order.
/// </summary>
sealed class PendingProposals(long timeoutTicks)
{
    readonly Dictionary<ulong, (long StartTick, ReadOnlyMemory<byte> Command)> waiting = [];
    readonly Queue<(ulong RequestId, long StartTick)> arrivals = new();

    public int Count => waiting.Count;

    /// <summary>The total size of the pending commands, in bytes.</summary>
    public long Bytes { get; private set; }

    public IReadOnlyCollection<ulong> Ids => waiting.Keys;

    /// <summary>Starts tracking a request.</summary>
    /// <param name="command">
    /// The encoded command, retained in case it must be proposed again. Empty for a membership change.
    /// </param>
    public void Add(ulong requestId, ReadOnlyMemory<byte> command, long now)
    {
        waiting.Add(requestId, (now, command));
        Bytes += command.Length;
        arrivals.Enqueue((requestId, now));
    }

    /// <summary>Restarts the timeout of a pending request.</summary>
    public void Extend(ulong requestId, long now)
    {
        if (waiting[requestId].StartTick == now)
            return;
        waiting[requestId] = waiting[requestId] with { StartTick = now };
        arrivals.Enqueue((requestId, now));
    }

    public bool Contains(ulong requestId) => waiting.ContainsKey(requestId);

    public ReadOnlyMemory<byte> CommandOf(ulong requestId) => waiting[requestId].Command;

    /// <summary>
    /// Returns the IDs in <paramref name="requestIds"/> whose requests are still pending, oldest first.
    /// </summary>
    public List<ulong> InOrder(IReadOnlySet<ulong> requestIds) =>
        [
            .. arrivals
                .Select(arrival => arrival.RequestId)
                .Where(id => requestIds.Contains(id) && Contains(id))
                .Distinct(),
        ];

    public bool Remove(ulong requestId)
    {
        if (!waiting.Remove(requestId, out var proposal))
            return false;
        Bytes -= proposal.Command.Length;
        return true;
    }

    /// <summary>
    /// Removes and returns the requests that have timed out, each with the tick at which it was added.
    /// </summary>
    public IEnumerable<(ulong RequestId, long StartTick)> TakeExpired(long now)
    {
        while (
            arrivals.TryPeek(out var oldest)
            && (oldest.StartTick + timeoutTicks <= now || !waiting.ContainsKey(oldest.RequestId))
        )
        {
            arrivals.Dequeue();
            if (waiting.GetValueOrDefault(oldest.RequestId).StartTick == oldest.StartTick && Remove(oldest.RequestId))
                yield return oldest;
        }
    }
}
