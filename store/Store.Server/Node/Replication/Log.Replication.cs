using Microsoft.Extensions.Logging;

namespace Store.Server;

static partial class Log
{
    [LoggerMessage(Level = LogLevel.Warning, Message = "apply request took too long")]
    public static partial void ApplySlow(
        ILogger logger,
        string took,
        string expectedDuration,
        string prefix,
        string request,
        string response,
        int unsaid
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "peer became active")]
    public static partial void PeerConnected(ILogger logger, string peerId);

    [LoggerMessage(Level = LogLevel.Debug, Message = "could not connect to peer")]
    public static partial void PeerNotReached(ILogger logger, string peerId, string reason);

    [LoggerMessage(Level = LogLevel.Debug, Message = "a connection from a peer has ended")]
    public static partial void PeerHungUp(ILogger logger, string peerId, string reason);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "a peer says what no member would say, and is not heard: it may be taken over, or somebody else"
            + " speaks in its name; look at that member, and at who reaches the peer port"
    )]
    public static partial void PeerMessageRejected(ILogger logger, string peer, string reason, int unsaid);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "the log holds an entry that cannot be applied, and all members pass over it; no member writes such"
            + " an entry: look for who reaches the peer port"
    )]
    public static partial void EntryPassedOver(ILogger logger, ulong index);

    [LoggerMessage(Level = LogLevel.Error, Message = "peer refused the connection")]
    public static partial void PeerRefused(ILogger logger, string peer, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "refused a peer's connection")]
    public static partial void PeerTurnedAway(ILogger logger, string peer, string reason, int unsaid);

    [LoggerMessage(Level = LogLevel.Information, Message = "starting local member")]
    public static partial void MemberStarting(ILogger logger, string localMemberId, string clusterId);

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

    [LoggerMessage(Level = LogLevel.Information, Message = "opened backend db")]
    public static partial void BackendOpened(ILogger logger, string path, string took);

    [LoggerMessage(Level = LogLevel.Information, Message = "kvstore restored")]
    public static partial void StateRestored(ILogger logger, long currentRev);

    [LoggerMessage(Level = LogLevel.Information, Message = "sending snapshot")]
    public static partial void SnapshotSending(ILogger logger, string peer, ulong index);

    [LoggerMessage(Level = LogLevel.Information, Message = "sent snapshot")]
    public static partial void SnapshotSent(
        ILogger logger,
        string peer,
        ulong index,
        long bytes,
        int rounds,
        long tookMs
    );

    [LoggerMessage(Level = LogLevel.Warning, Message = "failed to send snapshot")]
    public static partial void SnapshotNotSent(ILogger logger, string peer, ulong index, string reason);

    [LoggerMessage(
        Level = LogLevel.Error,
        Message = "no snapshot is sent: members differ, and the state of this one may be the wrong one; if that lasts,"
            + " find out who is right (etcdctl endpoint hashkv --cluster), and replace the other"
    )]
    public static partial void SnapshotWithheld(ILogger logger, string peer);

    [LoggerMessage(Level = LogLevel.Information, Message = "received snapshot")]
    public static partial void SnapshotReceived(ILogger logger, string peer, ulong index);

    [LoggerMessage(Level = LogLevel.Warning, Message = "could not receive snapshot")]
    public static partial void SnapshotNotReceived(ILogger logger, string peer, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "installed snapshot")]
    public static partial void SnapshotInstalled(ILogger logger, ulong index, long tookMs);

    [LoggerMessage(Level = LogLevel.Warning, Message = "notice about the data directory")]
    public static partial void DataNotice(ILogger logger, string notice);

    [LoggerMessage(Level = LogLevel.Warning, Message = "the index of keys is not saved; the next start takes longer")]
    public static partial void IndexNotSaved(ILogger logger, string error);

    [LoggerMessage(Level = LogLevel.Information, Message = "booted member")]
    public static partial void Booted(
        ILogger logger,
        string member,
        string cluster,
        string how,
        ulong applied,
        ulong lastIndex,
        long tookMs
    );

    [LoggerMessage(Level = LogLevel.Information, Message = "published local member to cluster through raft")]
    public static partial void AttributesPublished(
        ILogger logger,
        string localMemberId,
        string localMemberAttributes,
        string clusterId,
        string publishTimeout
    );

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

    [LoggerMessage(Level = LogLevel.Information, Message = "serving peer traffic")]
    public static partial void ServingPeers(ILogger logger, string address);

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

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "clients are let in without the check at start: there is no leader, and nothing to compare with"
    )]
    public static partial void ContentNotCompared(ILogger logger);

    [LoggerMessage(Level = LogLevel.Information, Message = "compared what members hold")]
    public static partial void ContentCompared(ILogger logger, long revision, int members, int diverged);

    [LoggerMessage(Level = LogLevel.Critical, Message = "the member cannot go on")]
    public static partial void Fatal(ILogger logger, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "forced a new cluster of this member alone: all others were removed; take --force-new-cluster away"
            + " again"
    )]
    public static partial void ClusterForced(ILogger logger, string member, int changes);
}
