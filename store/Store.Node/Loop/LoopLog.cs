using Microsoft.Extensions.Logging;

namespace Store.Node.Loop;

static partial class LoopLog
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "recovering from the loss of log entries")]
    public static partial void LogRecovering(ILogger logger, string status);

    [LoggerMessage(Level = LogLevel.Information, Message = "recovered from the loss of log entries")]
    public static partial void LogRecovered(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "enabled authentication")]
    public static partial void AuthEnabled(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "disabled authentication")]
    public static partial void AuthDisabled(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "added a user")]
    public static partial void UserAdded(ILogger logger, string userName);

    [LoggerMessage(Level = LogLevel.Information, Message = "deleted a user")]
    public static partial void UserDeleted(ILogger logger, string userName, IEnumerable<string> userRoles);

    [LoggerMessage(Level = LogLevel.Information, Message = "changed a password of a user")]
    public static partial void PasswordChanged(ILogger logger, string userName, IEnumerable<string> userRoles);

    [LoggerMessage(Level = LogLevel.Information, Message = "granted a role to a user")]
    public static partial void RoleGranted(
        ILogger logger,
        string userName,
        IEnumerable<string> userRoles,
        string addedRoleName
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "revoked a role from a user")]
    public static partial void RoleRevoked(
        ILogger logger,
        string userName,
        IEnumerable<string> oldUserRoles,
        IEnumerable<string> newUserRoles,
        string revokedRoleName
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "created a role")]
    public static partial void RoleCreated(ILogger logger, string roleName);

    [LoggerMessage(Level = LogLevel.Information, Message = "deleted a role")]
    public static partial void RoleDeleted(ILogger logger, string roleName);

    /// <summary>
    /// Logs a granted permission. <paramref name="userName"/> is the role name, which etcd logs under this field name.
    /// </summary>
    [LoggerMessage(Level = LogLevel.Information, Message = "granted/updated a permission to a user")]
    public static partial void PermissionGranted(ILogger logger, string userName, string permissionName);

    [LoggerMessage(Level = LogLevel.Information, Message = "revoked a permission on range")]
    public static partial void PermissionRevoked(ILogger logger, string roleName, string key, string rangeEnd);

    [LoggerMessage(Level = LogLevel.Warning, Message = "alarm raised")]
    public static partial void AlarmRaised(ILogger logger, string alarm, string from);

    [LoggerMessage(Level = LogLevel.Warning, Message = "alarm disarmed")]
    public static partial void AlarmDisarmed(ILogger logger, string alarm, string from);

    [LoggerMessage(Level = LogLevel.Information, Message = "updated member")]
    public static partial void MemberUpdated(
        ILogger logger,
        string clusterId,
        string localMemberId,
        string updatedRemotePeerId,
        IEnumerable<string> updatedRemotePeerUrls
    );

    [LoggerMessage(Level = LogLevel.Warning, Message = "waiting for ReadIndex response took too long, retrying")]
    public static partial void ReadIndexSlow(ILogger logger, ulong sentRequestId, string retryTimeout);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "timed out waiting for read index response (local node might have slow network)"
    )]
    public static partial void ReadIndexTimedOut(ILogger logger, string timeout);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow"
            + " disk"
    )]
    public static partial void HeartbeatLate(
        ILogger logger,
        string heartbeatInterval,
        string expectedDuration,
        string exceededDuration
    );

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "rebuilding the database from a healthy member; client requests are rejected until the rebuild"
            + " completes"
    )]
    public static partial void StateRebuilding(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the rebuild did not complete and will be retried; in the meantime, requests fail only if they access"
            + " the corrupt data. Check this member's free disk space and the leader's log output"
    )]
    public static partial void RebuildPostponed(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the database is corrupt and no healthy member is available to rebuild from; requests fail only if"
            + " they access the corrupt data. Start a healthy member, restore a backup, or run `store salvage`"
    )]
    public static partial void StateUnrepairable(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "a write depends on corrupt data and no healthy member is available to rebuild from; only"
            + " serializable reads are served. Start a healthy member, restore a backup, or run `store salvage`"
    )]
    public static partial void StateHalted(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "this member's database is healthy again")]
    public static partial void StateHealthy(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "a member reported that its database is corrupt; raised its CORRUPT alarm"
    )]
    public static partial void PeerCorrupt(ILogger logger, string member, ulong index);

    [LoggerMessage(Level = LogLevel.Information, Message = "cleared the CORRUPT alarm of a member")]
    public static partial void CorruptAlarmCleared(ILogger logger, string member, ulong index);

    [LoggerMessage(Level = LogLevel.Warning, Message = "apply request took too long")]
    public static partial void ApplySlow(
        ILogger logger,
        string took,
        string expectedDuration,
        string prefix,
        string request,
        string response,
        int suppressed
    );

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "skipped an invalid Raft log entry that a legitimate member would never write; review access to the"
            + " peer port"
    )]
    public static partial void EntrySkipped(ILogger logger, ulong index);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "cannot apply a committed entry; if every member reports the same entry, see 'Every member stops"
            + " at the same entry' in the disaster recovery guide"
    )]
    public static partial void CannotApply(ILogger logger, string entry);

    [LoggerMessage(Level = LogLevel.Information, Message = "added member")]
    public static partial void MemberAdded(
        ILogger logger,
        string clusterId,
        string addedPeerId,
        IEnumerable<string> addedPeerPeerUrls,
        bool addedPeerIsLearner
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "removed member")]
    public static partial void MemberRemoved(
        ILogger logger,
        string clusterId,
        string removedRemotePeerId,
        IEnumerable<string> removedRemotePeerUrls
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "promote member")]
    public static partial void MemberPromoted(ILogger logger, string clusterId, string promotedMemberId);

    [LoggerMessage(Level = LogLevel.Information, Message = "set initial cluster version")]
    public static partial void ClusterVersionSet(ILogger logger, string clusterId, string clusterVersion);

    [LoggerMessage(Level = LogLevel.Information, Message = "cluster version is updated")]
    public static partial void ClusterVersionUpdated(ILogger logger, string clusterVersion);

    [LoggerMessage(Level = LogLevel.Information, Message = "enabled feature level")]
    public static partial void FeatureLevelEnabled(ILogger logger, uint featureLevel);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "not sending a snapshot because the members have diverged and this member's data may be incorrect; if"
            + " this persists, compare the members with `etcdctl endpoint hashkv --cluster` and replace the incorrect"
            + " one"
    )]
    public static partial void SnapshotWithheld(ILogger logger, string peer);

    [LoggerMessage(Level = LogLevel.Warning, Message = "the replica loop stalled and skipped ticks")]
    public static partial void LoopStalled(ILogger logger, long stallMs);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "a WAL write has been pending for longer than an election timeout; this member will not act as leader"
            + " while its disk is stalled, so check the disk"
    )]
    public static partial void DiskStalled(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "the disk is no longer stalled")]
    public static partial void DiskRecovered(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "this member's data has diverged from the other members; the member has stopped serving requests and"
            + " will be rebuilt from the leader"
    )]
    public static partial void Diverged(ILogger logger, string member, ulong index);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "a member's data has diverged from the other members and is being rebuilt"
    )]
    public static partial void PeerDiverged(ILogger logger, string member, ulong index);

    [LoggerMessage(Level = LogLevel.Information, Message = "compared the key-value hashes of the members")]
    public static partial void ContentCompared(ILogger logger, long revision, int members, int diverged);
}
