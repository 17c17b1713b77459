namespace Operator.Controller.LeaderElection;

/// <summary>
/// Grants permission to write until a deadline. Every write checks the guard, and work is canceled when it expires.
/// </summary>
sealed class LeadershipGuard : IDisposable
{
    readonly TimeProvider time;
    readonly CancellationTokenSource lost;
    readonly ITimer timer;
    long deadline;

    public LeadershipGuard(TimeProvider time, long deadline, CancellationToken stopping)
    {
        this.time = time;
        this.deadline = deadline;
        lost = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        Lost = lost.Token;
        timer = time.CreateTimer(_ => Check(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        Rearm();
    }

    /// <summary>A token that is canceled when the guard expires or the process is shutting down.</summary>
    public CancellationToken Lost { get; }

    public bool IsHeld => !Lost.IsCancellationRequested && time.GetTimestamp() < Interlocked.Read(ref deadline);

    /// <summary>Creates a guard that never expires, for use without leader election.</summary>
    public static LeadershipGuard Open(TimeProvider time, CancellationToken stopping) =>
        new(time, long.MaxValue, stopping);

    /// <summary>
    /// Throws if the guard has expired. Call this method before every write, so that a process that was paused past its
    /// deadline cannot write.
    /// </summary>
    public void Require()
    {
        if (!IsHeld)
            throw new OperationCanceledException("leadership was lost", Lost);
    }

    public void Extend(long since, TimeSpan duration)
    {
        Interlocked.Exchange(ref deadline, since + (long)(duration.TotalSeconds * time.TimestampFrequency));
        Rearm();
    }

    public void Dispose()
    {
        timer.Dispose();
        lost.Dispose();
    }

    void Check()
    {
        if (time.GetTimestamp() >= Interlocked.Read(ref deadline))
            lost.Cancel();
        else
            Rearm();
    }

    void Rearm()
    {
        var deadline = Interlocked.Read(ref this.deadline);
        if (deadline == long.MaxValue)
            return;
        var left = Math.Max(0, (deadline - time.GetTimestamp()) / (double)time.TimestampFrequency);
        timer.Change(TimeSpan.FromSeconds(left) + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
    }
}
