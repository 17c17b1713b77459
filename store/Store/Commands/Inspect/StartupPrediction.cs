using Store.Node.Bootstrap;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Commands.Inspect;

/// <summary>Predicts what a member would do if it started on a directory now, by the rules of a real start.</summary>
static class StartupPrediction
{
    /// <param name="problem">Why the state cannot be opened.</param>
    public static string Of(InspectedDirectory directory, StateMachine? state, string? problem)
    {
        if (directory.InUse)
            return "It would refuse to start: another process uses this data directory.";
        if ((directory.Problems is [var first, ..] ? first : problem) is { } reason)
            return Unusable(directory, reason);
        if (directory.Identity is not { } identity)
            return "It would begin anew: form a cluster with --initial-cluster-state=new, or join one with existing.";
        if (directory.Log is not { } log || state is null)
            return Unusable(directory, "the log or the state is missing, although the member has run before.");
        if (state.View.Cluster.Removed.Contains(identity.Member))
            return "It would refuse to start: the member has been permanently removed from the cluster. Remove the"
                + " data directory, and add the member anew.";
        try
        {
            var boot = BootRule.Decide(log, state.Applied, state.AppliedTerm, state.Config, directory.Installed);
            if (directory.IsRecovering)
                return "It would not serve or vote: it has lost log entries, and waits to recover them from a quorum of"
                    + " intact members.";
            if (directory.HasNoClusterData(state.View))
                return "It has never received cluster data. If this member has served before, its data is lost: it"
                    + " would exit with code 10, and must be replaced. Otherwise it would wait for the other members.";
            return Resumption(identity, state, boot);
        }
        catch (StorageException exception)
        {
            return Unusable(directory, exception.Message);
        }
    }

    /// <param name="problem">Why the state cannot be opened.</param>
    public static bool IsDamaged(InspectedDirectory directory, StateMachine? state, string? problem)
    {
        if (directory.InUse)
            return false;
        if (directory.Problems.Count > 0 || problem is not null || directory.IsRecovering)
            return true;
        if (directory.Identity is null)
            return state is { Applied.Value: > 0 };
        if (directory.Log is not { } log || state is null)
            return true;
        try
        {
            BootRule.Decide(log, state.Applied, state.AppliedTerm, state.Config, directory.Installed);
            return false;
        }
        catch (StorageException)
        {
            return true;
        }
    }

    static string Unusable(InspectedDirectory directory, string reason) =>
        directory.HasPeers
            ? $"It cannot use this data; corrupt data is rebuilt if a healthy member is running: {reason}"
            : $"It would refuse to start: {reason}";

    static string Resumption(DataOwner identity, StateMachine state, BootDecision boot)
    {
        var last = boot.Start.Entries is [.., var entry] ? entry.Index : boot.Start.Snapshot.Index;
        var missing = last.Value - state.Applied.Value;
        // After a crash, the newest membership may be only in the log.
        var (voters, _) = ForcedNewCluster.Members(boot.Start with { Config = state.Config });
        return $"It would go on as {identity}: "
            + (boot.Repair is null ? "" : "restart its log behind the snapshot that it has received, ")
            + (
                missing == 0
                    ? "its state has all of its log"
                    : $"apply the last {missing} entries of its log, which its state does not have yet, as"
                        + $" far as they are committed"
            )
            + (
                voters.SetEquals([identity.Member]) ? "; then serve at once, being the only voting member."
                : voters.Count == 0 ? "; then serve once it has caught up with the other members."
                : $"; then serve once {Quorum.Size(voters.Count)} of {voters.Count} voting members are there."
            );
    }
}
