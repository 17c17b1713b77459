namespace Store.Rpc.FlowControl;

/// <summary>
/// The resource usage of one tenant on this member. All of its users and connections count as one <see cref="Client"/>.
/// The totals start at zero when the member starts. This class is thread-safe.
/// </summary>
public sealed class TenantShare(uint id, TimeProvider time)
{
    long connections;
    long watches;
    long rejectedConnections;
    long rejectedWatches;

    public uint Id => id;

    public Client Client { get; } = new($"tenant {id}") { IsTenant = true };

    /// <summary>The rate limit for writes that can add data.</summary>
    public WriteRateLimit Additions { get; } = new(time);

    /// <summary>
    /// The rate limit for the other writes, such as deletes. It is separate so that a tenant can always free space.
    /// </summary>
    public WriteRateLimit Removals { get; } = new(time);

    /// <summary>The number of open connections on which one of the tenant's users has sent a request.</summary>
    public long Connections => Volatile.Read(ref connections);

    public long Watches => Volatile.Read(ref watches);

    /// <summary>The total <see cref="WriteCost"/> that was admitted, in bytes.</summary>
    public long WrittenBytes => Additions.AdmittedBytes + Removals.AdmittedBytes;

    public long DelayedWrites => Additions.Delayed + Removals.Delayed;

    public long RejectedWrites => Additions.Rejected + Removals.Rejected;

    public long RejectedWatches => Volatile.Read(ref rejectedWatches);

    public long RejectedConnections => Volatile.Read(ref rejectedConnections);

    internal bool TryAddConnection(long limit)
    {
        if (Interlocked.Increment(ref connections) <= limit)
            return true;
        RemoveConnection();
        Interlocked.Increment(ref rejectedConnections);
        return false;
    }

    internal void RemoveConnection() => Interlocked.Decrement(ref connections);

    /// <summary>Returns whether the tenant may create another watcher, and counts the rejection if not.</summary>
    public bool AdmitsWatch(long limit)
    {
        if (Watches < limit)
            return true;
        Interlocked.Increment(ref rejectedWatches);
        return false;
    }

    /// <summary>Adds to <see cref="Watches"/>. The number may be negative.</summary>
    public void AddWatches(long added) => Interlocked.Add(ref watches, added);
}
