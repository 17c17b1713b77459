using Microsoft.Extensions.Logging;
using Store.Raft;

namespace Store.Node.Replication;

/// <summary>
/// Logs elections and configuration changes with the messages of etcd's Raft, on the replica thread.
/// </summary>
sealed class RaftStatusLogger(ILogger logger)
{
    static readonly KeyValuePair<string, object?>[] Fields = [new("logger", "raft")];

    RaftStatus? previous;

    /// <param name="status">After a turn: what came and went within it is not told.</param>
    /// <param name="diskHangs">Why a leader steps down that has its followers.</param>
    public void LogChanges(RaftStatus status, bool diskHangs)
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
                        + $" {(diskHangs ? "its disk hangs" : "quorum is not active")}",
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
            ReplicationLog.LogRecovering(logger, text);
        else
            ReplicationLog.LogRecovered(logger);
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
