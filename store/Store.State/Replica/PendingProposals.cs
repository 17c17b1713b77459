namespace Store.State;

/// <summary>
/// Requests proposed here whose outcome is not known yet. All of them wait equally long, so the order of arrival is the
/// order of running out.
/// </summary>
sealed class PendingProposals(long timeoutTicks)
{
    readonly Dictionary<ulong, (long StartTick, ReadOnlyMemory<byte> Command)> waiting = [];
    readonly Queue<(ulong RequestId, long StartTick)> arrivals = new();

    public int Count => waiting.Count;

    /// <summary>Of all of them together.</summary>
    public long Bytes { get; private set; }

    public IReadOnlyCollection<ulong> Ids => waiting.Keys;

    /// <param name="command">Kept in case it must be proposed again. Empty for a membership change.</param>
    public void Add(ulong requestId, ReadOnlyMemory<byte> command, long now)
    {
        waiting.Add(requestId, (now, command));
        Bytes += command.Length;
        arrivals.Enqueue((requestId, now));
    }

    public bool Contains(ulong requestId) => waiting.ContainsKey(requestId);

    public ReadOnlyMemory<byte> CommandOf(ulong requestId) => waiting[requestId].Command;

    /// <summary>Those of the requests that are still pending, oldest first.</summary>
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

    /// <summary>Takes out what has waited too long, with the tick at which the wait began.</summary>
    public IEnumerable<(ulong RequestId, long StartTick)> TakeExpired(long now)
    {
        while (
            arrivals.TryPeek(out var oldest)
            && (oldest.StartTick + timeoutTicks <= now || !waiting.ContainsKey(oldest.RequestId))
        )
        {
            arrivals.Dequeue();
            if (Remove(oldest.RequestId))
                yield return oldest;
        }
    }
}
