namespace Store.State.Links;

/// <summary>
/// Decides whether a member has been part of a running cluster without interruption. A site that is interrupted looks
/// lost to the other sites, so one of them may be promoted in the meantime. See docs/design/sites.md.
/// </summary>
/// <param name="limitMs">The longest tolerated time without a leader, or without an observation.</param>
public sealed class QuorumWatch(long limitMs)
{
    /// <summary>The time in which a closed connection to a running member is replaced.</summary>
    const long ReconnectMs = 300;

    long? disconnectedSinceMs;

    /// <summary>When the member counts as interrupted, unless it is observed with a leader again.</summary>
    public long IntactUntilMs { get; private set; } = long.MinValue;

    /// <summary>Returns whether the member has been interrupted since the previous observation.</summary>
    /// <param name="nowMs">A clock that keeps running while the process or its machine is paused.</param>
    public bool Observe(long nowMs, bool hasLeader, bool isConnected)
    {
        disconnectedSinceMs = isConnected ? null : disconnectedSinceMs ?? nowMs;
        if (nowMs - disconnectedSinceMs >= ReconnectMs)
            IntactUntilMs = long.MinValue;
        var isInterrupted = nowMs >= IntactUntilMs;
        if (hasLeader && isConnected)
            IntactUntilMs = nowMs + limitMs;
        return isInterrupted;
    }
}
