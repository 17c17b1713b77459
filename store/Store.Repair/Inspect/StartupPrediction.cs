using Store.Node.Bootstrap;
using Store.Raft.Membership;
using Store.State.StateMachines;
using Store.Storage;
using Store.Storage.Data;

namespace Store.Repair.Inspect;

/// <summary>
/// Predicts what a member would do if it were started on a data directory, using the same rules as a real startup.
/// </summary>
static class StartupPrediction
{
    /// <summary>Returns a description of the predicted startup behavior.</summary>
    /// <param name="problem">The reason that the state cannot be opened, if any.</param>
    public static string Describe(InspectedDirectory directory, StateMachine? state, string? problem)
    {
        if (directory.InUse)
            return "The member would refuse to start: another process is using this data directory.";
        if ((directory.Problems is [var first, ..] ? first : problem) is { } reason)
            return Unusable(directory, reason);
        if (directory.Identity is not { } identity)
            return "The member would bootstrap a new cluster with --initial-cluster-state=new, or join a cluster with"
                + " --initial-cluster-state=existing.";
        if (directory.Log is not { } log || state is null)
            return Unusable(directory, "the WAL or the database is missing, although the member has run before.");
        if (state.View.Cluster.Removed.Contains(identity.Member))
            return "The member would refuse to start: it has been permanently removed from the cluster. Delete the data"
                + " directory and add the member again.";
        try
        {
            var boot = BootRule.Decide(log, state.Applied, state.AppliedTerm, state.Config, directory.Installed);
            if (directory.IsRecovering)
                return "The member would not serve requests or vote: it has lost log entries and must first recover"
                    + " them from a quorum of intact members.";
            if (directory.HasNoClusterData(state.View))
                return "The data directory has never received cluster data. If this member has served before, its data"
                    + " is lost; it would exit with code 10 and must be replaced. Otherwise it would wait for the other"
                    + " members.";
            return DescribeResume(identity, state, boot);
        }
        catch (StorageException exception)
        {
            return Unusable(directory, exception.Message);
        }
    }

    /// <summary>Returns whether the data directory is damaged.</summary>
    /// <param name="problem">The reason that the state cannot be opened, if any.</param>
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
            ? $"The member cannot use this data. If the data is corrupt and a healthy member is running, the member"
                + $" would be rebuilt automatically. Cause: {reason}"
            : $"The member would refuse to start: {reason}";

    static string DescribeResume(DataOwner identity, StateMachine state, BootDecision boot)
    {
        var last = boot.Start.Entries is [.., var entry] ? entry.Index : boot.Start.Snapshot.Index;
        var missing = last.Value - state.Applied.Value;
        // After a crash, the latest membership change may exist only in the log.
        var (voters, _) = ForcedNewCluster.Members(boot.Start with { Config = state.Config });
        return $"The member would resume as {identity}. It would "
            + (boot.Repair is null ? "" : "reset its log to start after the received snapshot, ")
            + (
                missing == 0
                    ? "have no log entries to replay"
                    : $"replay the last {missing} log entries (those not yet in its database) if they are committed"
            )
            + (
                voters.SetEquals([identity.Member]) ? ", and then serve immediately as the only voting member."
                : voters.Count == 0 ? ", and then serve after catching up with the other members."
                : $", and then serve once {Quorum.Size(voters.Count)} of {voters.Count} voting members are available."
            );
    }
}
