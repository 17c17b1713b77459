using Store.State.Mvcc;
using Store.State.Time;

namespace Store.State.Replicas;

/// <summary>
/// Follows the cluster clock on every member. On the leader, it also proposes the records that map revisions to times.
/// </summary>
sealed class RevisionTimeRecorder(TickClock clock, LocalState state, LeaderProposer proposer)
{
    const long IntervalMilliseconds = 1_000;

    readonly ClockObserver observer = new();
    long nextRecordTick;

    /// <summary>The host's latest reading of its clocks.</summary>
    public ClockReading Reading { get; set; }

    /// <inheritdoc cref="Replica.ClockEstimate"/>
    public ClockEstimate? Estimate => observer.Estimate;

    public void Tick() => observer.Observe(state.Machine.LatestTimedRevision, Reading.MonotonicMs);

    /// <summary>
    /// Proposes a record that maps the current revision to the current time. At most one is proposed per second, and
    /// none while the store receives no writes.
    /// </summary>
    public void ProposeIfDue()
    {
        var view = state.View;
        if (Reading.WallMs == 0 || clock.Now < nextRecordTick)
            return;
        if (state.Machine.LatestTimedRevision?.Revision == view.Revision)
            return;
        // The revisions of a copy are older than the time at which they arrive. They have no time only if the first
        // record follows them.
        if (
            view.Replication.IsCopying
            && (view.Revision > Revision.Initial || view.Replication.Cluster?.Link.Copy is not null)
        )
            return;
        nextRecordTick = clock.After(IntervalMilliseconds);
        proposer.TryPropose((Reading with { Estimate = observer.Estimate }).ToCommand());
    }
}
