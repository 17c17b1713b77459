namespace Store.Rpc.Pipeline;

/// <summary>
/// Whether a member may act in the role that its replicated state has. That state can be outdated after an
/// interruption, because another site may have been promoted. One task changes it, and any thread can read it.
/// </summary>
/// <param name="nowMs">A clock that keeps running while the process or its machine is paused.</param>
public sealed class Confirmation(Func<long> nowMs)
{
    const long Forever = long.MaxValue;

    long validUntilMs = long.MinValue;
    volatile TaskCompletionSource outcome = NewOutcome();
    volatile bool isWaiting;
    volatile bool isSettled;

    /// <summary>It expires, so that a paused member serves no request before it notices the pause.</summary>
    public bool IsValid => Volatile.Read(ref validUntilMs) is var until && (until == Forever || nowMs() < until);

    /// <summary>Whether the member has a leader, and has found no other member that is confirmed.</summary>
    public bool IsWaiting => isWaiting;

    /// <summary>Whether the member has found out, once since it started, if the other members are serving.</summary>
    public bool IsSettled => isSettled;

    /// <summary>Completes when the member is next confirmed, or when that is no longer expected soon.</summary>
    public Task Outcome => outcome.Task;

    public void Grant(long untilMs = Forever)
    {
        var wasValid = IsValid;
        Volatile.Write(ref validUntilMs, untilMs);
        (isWaiting, isSettled) = (false, true);
        if (!wasValid)
            Interlocked.Exchange(ref outcome, NewOutcome()).TrySetResult();
    }

    public void Revoke()
    {
        Volatile.Write(ref validUntilMs, long.MinValue);
        isWaiting = false;
    }

    public void BeginWait() => isWaiting = true;

    public void Settle() => isSettled = true;

    /// <summary>Lets requests fail at once until the member is confirmed.</summary>
    public void StopHolding() => outcome.TrySetResult();

    static TaskCompletionSource NewOutcome() => new(TaskCreationOptions.RunContinuationsAsynchronously);
}
