using Microsoft.Extensions.Logging;

namespace Store.Node.Replication;

static partial class ReplicationLog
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

    /// <param name="userName">The role's: etcd has it under this name.</param>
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
        Message = "rebuilding the state from a healthy member; client requests are rejected until that is done"
    )]
    public static partial void StateRebuilding(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "the rebuild did not complete and will be retried; until then only requests that need the corrupt"
            + " data fail. Check the free space of this member and the log of the leader"
    )]
    public static partial void RebuildPostponed(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the state is corrupt and no healthy member is available to rebuild it from; only requests that need"
            + " the corrupt data fail. Bring back a healthy member, restore a backup, or run store salvage"
    )]
    public static partial void StateUnrepairable(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "a write needs corrupt data and no healthy member is available to rebuild the state from; only"
            + " serializable reads are served. Bring back a healthy member, restore a backup, or run store salvage"
    )]
    public static partial void StateHalted(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "the state of this member is healthy again")]
    public static partial void StateHealthy(ILogger logger);

    [LoggerMessage(Level = LogLevel.Error, Message = "a member has reported a corrupt state; raised its CORRUPT alarm")]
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
        Message = "the log holds an entry that cannot be applied, and all members pass over it; no member writes such"
            + " an entry: look for who reaches the peer port"
    )]
    public static partial void EntryPassedOver(ILogger logger, ulong index);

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

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "no snapshot is sent: members differ, and the state of this one may be the wrong one; if that lasts,"
            + " find out who is right (etcdctl endpoint hashkv --cluster), and replace the other"
    )]
    public static partial void SnapshotWithheld(ILogger logger, string peer);

    [LoggerMessage(Level = LogLevel.Warning, Message = "the loop was stalled; ticks were skipped")]
    public static partial void LoopStalled(ILogger logger, long stallMs);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "a write to the log has waited for longer than an election timeout: the disk hangs, and this member"
            + " leaves the lead to others; look at the disk"
    )]
    public static partial void DiskHangs(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "the disk writes again")]
    public static partial void DiskWorksAgain(ILogger logger);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the state of this member differs from the other members'; it stops serving and is rebuilt from the"
            + " leader"
    )]
    public static partial void Diverged(ILogger logger, string member, ulong index);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the state of a member differs from the other members'; it is being rebuilt"
    )]
    public static partial void PeerDiverged(ILogger logger, string member, ulong index);

    [LoggerMessage(Level = LogLevel.Information, Message = "compared what members hold")]
    public static partial void ContentCompared(ILogger logger, long revision, int members, int diverged);
}
