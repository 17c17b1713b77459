using Microsoft.Extensions.Logging;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Membership;
using Store.Raft.Recovery;

namespace Store.Node.Loop;

/// <summary>
/// Logs elections and configuration changes with the same messages as etcd's Raft library. It runs on the replica
/// thread.
/// </summary>
sealed class RaftStatusLogger(ILogger logger)
{
    static readonly KeyValuePair<string, object?>[] Fields = [new("logger", "raft")];

    RaftStatus? previous;

    /// <summary>Logs the changes since the previous call.</summary>
    /// <param name="status">
    /// The status at the end of a loop iteration. Transient changes within the iteration are not logged.
    /// </param>
    /// <param name="isDiskStalled">
    /// Whether the disk is stalled. This is used to explain why a leader stepped down even though it had a quorum.
    /// </param>
    public void LogChanges(RaftStatus status, bool isDiskStalled)
    {
        var before = previous;
        previous = status;
        if (before is null || before.Role != status.Role || before.Term != status.Term)
        {
            if (status.Role == RaftRole.PreCandidate)
                Write("ElectionStarting", $"{status.Id} is starting a new election at term {status.Term}");
            if (before?.Role == RaftRole.Leader && status.Leader.IsNone && status.Term == before.Term)
                Write(
                    "SteppedDown",
                    $"{status.Id} stepped down to follower since"
                        + $" {(isDiskStalled ? "its disk is stalled" : "quorum is not active")}",
                    LogLevel.Warning
                );
            Write("RoleChanged", $"{status.Id} became {NameOf(status.Role)} at term {status.Term}");
        }
        if (!ReferenceEquals(before?.Config, status.Config) && before?.Config.Equals(status.Config) != true)
            Write("VotersChanged", $"{status.Id} switched to configuration {Describe(status.Config)}");
        LogLeader(before?.Leader ?? NodeId.None, status);
        if (status.Recovery == (before?.Recovery ?? RecoveryPhase.None))
            return;
        if (status.RecoveryText is { } text)
            LoopLog.LogRecovering(logger, text);
        else
            LoopLog.LogRecovered(logger);
    }

    void LogLeader(NodeId before, RaftStatus status)
    {
        if (before == status.Leader)
            return;
        Write(
            "LeaderChanged",
            $"raft.node: {status.Id} "
                + (
                    status.Leader.IsNone ? $"lost leader {before}"
                    : before.IsNone ? $"elected leader {status.Leader}"
                    : $"changed leader from {before} to {status.Leader}"
                )
                + $" at term {status.Term}"
        );
    }

    void Write(string name, string message, LogLevel level = LogLevel.Information) =>
        logger.Log(level, new EventId(0, name), Fields, null, (_, _) => message);

    static string Describe(MembershipConfig config) =>
        $"voters=({Numbers(config.Voters)})"
        + (config.Learners.IsEmpty ? "" : $" learners=({Numbers(config.Learners)})");

    static string Numbers(IEnumerable<NodeId> members) => string.Join(' ', members.Select(id => id.Value));

    static string NameOf(RaftRole role) =>
        role == RaftRole.PreCandidate ? "pre-candidate" : role.ToString().ToLowerInvariant();
}
