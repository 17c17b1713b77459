using Store.Protocol.Replication;
using Store.State.Keyspaces;

namespace Store.History.Health;

/// <summary>The state of a standby or shadow that lacks recent writes of its source.</summary>
/// <param name="SinceMs">The time up to which it has every write, or 0 if it has no complete copy.</param>
/// <param name="Cause">A sentence that any user may see. The link's own message can contain the source's URLs.</param>
sealed record StandbyLag(string Title, long SinceMs, bool IsBlocked, string Cause)
{
    /// <summary>An idle link reports a lag of about one second.</summary>
    const long MaxLagMs = 10_000;

    /// <summary>Returns the link that the cluster follows, or <c>null</c> if it is a primary.</summary>
    public static LinkState? LinkOf(ReplicationView view) =>
        view is { Role: not ClusterRole.Primary, Cluster: { Link.Stage: not LinkStage.Monitoring } link } ? link : null;

    /// <summary>Returns <c>null</c> if the cluster is current.</summary>
    public static StandbyLag? Of(ReplicationView view, long nowMs)
    {
        if (LinkOf(view) is not { } link || (link.Problem is null && !view.IsCopying && link.LagMs(nowMs) <= MaxLagMs))
            return null;
        var (self, source) = link.IsShadow ? ("shadow", "etcd") : ("standby", "the primary");
        var cause =
            link.Problem is { } problem ? Explain(problem.Reason, source)
            : view.IsCopying || link.IsStaging ? $"It is copying {source}."
            : $"It is catching up, or {source} responds slowly.";
        return view.IsCopying
            ? new($"This {self} has no complete copy of {source}", SinceMs: 0, link.Problem is not null, cause)
            : new(
                $"This {self} may lack what was written to {source}",
                link.Progress.SyncedTimeMs,
                link.Problem is not null,
                cause
            );
    }

    static string Explain(ProblemReason reason, string source) =>
        reason switch
        {
            ProblemReason.SourceUnreachable => $"It cannot reach {source}.",
            ProblemReason.AccessDenied =>
                $"Its credentials are denied, or it does not trust the certificate of {source}.",
            ProblemReason.Diverged or ProblemReason.OtherIdentity => $"Its data has diverged from that of {source}.",
            ProblemReason.HashMismatch => $"A comparison with {source} has found different keys.",
            ProblemReason.CopyPending => $"It must copy {source} again.",
            ProblemReason.SourceNotReady => $"At present, {source} cannot be read.",
            ProblemReason.InsufficientQuota => "Its quota is too small.",
            ProblemReason.InsufficientMemory => "It has too little memory.",
            ProblemReason.InsufficientDisk => "It has too little disk space.",
            ProblemReason.IncompatibleVersion => $"Its version cannot follow that of {source}.",
            _ => "Its replication has failed.",
        };
}
