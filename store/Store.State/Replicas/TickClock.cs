namespace Store.State.Replicas;

/// <summary>The logical time of a replica, which is the number of ticks since it started.</summary>
sealed class TickClock(ReplicaOptions options)
{
    public long Now { get; private set; }

    public long ElectionTimeout => options.Raft.ElectionTimeoutTicks;

    /// <inheritdoc cref="ReplicaOptions.RequestTimeoutTicks"/>
    public long RequestTimeout => options.RequestTimeoutTicks;

    public void Advance() => Now++;

    /// <summary>Returns the number of ticks that have elapsed since the given tick.</summary>
    public long Since(long tick) => Now - tick;

    /// <summary>Returns the tick at which the given time will have elapsed.</summary>
    public long After(long milliseconds) => Now + Ticks(milliseconds);

    /// <inheritdoc cref="ReplicaOptions.Ticks"/>
    public long Ticks(long milliseconds) => options.Ticks(milliseconds);
}
