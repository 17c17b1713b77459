namespace Store.Raft.Consensus;

/// <summary>
/// Counts ticks toward an election timeout. Each role picks a new random timeout in [T, 2T) so that members rarely
/// campaign at the same time (Raft §5.2).
/// </summary>
struct ElectionTimer(int limit)
{
    public int Elapsed { get; private set; }

    public void Reset() => Elapsed = 0;

    /// <summary>
    /// Advances the timer by one tick. Returns <c>true</c> and restarts the timer if the timeout has elapsed.
    /// </summary>
    public bool Tick()
    {
        if (++Elapsed < limit)
            return false;
        Elapsed = 0;
        return true;
    }
}
