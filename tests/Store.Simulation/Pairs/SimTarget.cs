using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.State;
using Store.State.Keyspaces;
using Store.State.Links;
using Store.State.Views;
using Store.State.Watch;

namespace Store.Simulation;

/// <summary>
/// Lets one follower write to a simulated member. It is also the follower's synchronization context, so every
/// continuation is an event of the simulation that waits while the member is paused and is dropped if it crashes.
/// </summary>
sealed class SimTarget(ClusterPair pair, World cluster, SimMember member) : SynchronizationContext, IChangeTarget
{
    readonly WatchHub? process = member.Hub;

    /// <summary>Whether the follower has been canceled. None of its tasks completes afterward.</summary>
    public bool IsStopped { get; set; }

    public StateView View => member.Replica.State.View;

    public Capacity Capacity => new(QuotaBytes: 0, FreeDiskBytes: long.MaxValue);

    /// <summary>The limit is small enough that batches are split, and that single revisions need fragments.</summary>
    public int MaxBatchBytes { get; } = pair.Random.Next(150, 2_000);

    public uint SliceKeys => cluster.StateOptions.SliceKeys;

    public (long WallMs, long MonotonicMs) Now
    {
        get
        {
            var reading = cluster.WallClocks.Read(member.Id);
            return (reading.WallMs, reading.MonotonicMs);
        }
    }

    public ulong NewId() => pair.NewId();

    public Task<StoreError> ReadIndexAsync(CancellationToken cancellationToken) => Start<StoreError>(member.ReadIndex);

    public Task<StoreError> ProposeAsync(ReplicationCommand command, CancellationToken cancellationToken) =>
        Start<StoreError>(done => member.Propose(command, done));

    public Task<ContentDigest> DigestAsync(Tenant? tenant, long after, CancellationToken cancellationToken)
    {
        ContentDigest digest;
        using (var pinned = View.Pin())
            digest = ContentHash.Of(pinned, tenant, pinned.View.Revision.Value, after, () => { });
        return Start<ContentDigest>(done => pair.Schedule.After(pair.Random.Next(10_000), () => done(digest)));
    }

    public Task DelayAsync(TimeSpan delay, CancellationToken cancellationToken) =>
        Start<bool>(done => pair.Schedule.After((long)delay.TotalMicroseconds, () => done(true)));

    /// <summary>Starts an operation. The task gets the first result that the operation reports.</summary>
    public Task<T> Start<T>(Action<Action<T>> operation)
    {
        var completion = new TaskCompletionSource<T>();
        operation(result => Post(_ => completion.TrySetResult(result), null));
        return completion.Task;
    }

    public override void Post(SendOrPostCallback d, object? state) => pair.Schedule.After(0, () =>
        {
            if (member.Hub == process)
                member.Process(() => Resume(d, state));
        });

    void Resume(SendOrPostCallback continuation, object? state)
    {
        if (IsStopped)
            return;
        var outer = Current;
        SetSynchronizationContext(this);
        try
        {
            continuation(state);
        }
        finally
        {
            SetSynchronizationContext(outer);
        }
    }
}
