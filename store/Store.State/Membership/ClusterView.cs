using System.Collections.Immutable;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

/// <summary>A member as the log tells of it.</summary>
/// <param name="Name">Empty until the member has started and told its attributes.</param>
/// <param name="Version">The etcd version it can speak, "3.6.0"; empty until it has told.</param>
public sealed record ClusterMember(
    NodeId Id,
    string Name,
    ImmutableArray<string> PeerUrls,
    ImmutableArray<string> ClientUrls,
    bool IsLearner,
    string Version
);

/// <summary>Members, removed members, alarms and versions at one moment. Part of every
/// <see cref="StateView"/>.</summary>
/// <param name="Removed">Ids that may never come back.</param>
/// <param name="Alarms">Sorted by member and type.</param>
/// <param name="Version">The version all members agreed to, "3.6.0"; empty before.</param>
public sealed record ClusterView(
    ImmutableSortedDictionary<NodeId, ClusterMember> Members,
    ImmutableSortedSet<NodeId> Removed,
    ImmutableArray<AlarmMember> Alarms,
    string Version
)
{
    /// <summary>Members whose state differs from the others' and is being rebuilt. Each has a CORRUPT
    /// alarm in its name, which stops nobody else.</summary>
    public ImmutableSortedSet<NodeId> Diverged { get; init; } = [];

    /// <summary>Members that have reported corrupt files. Each has a CORRUPT alarm in its name, which by itself stops
    /// no member: checksums keep corrupt data from being served.</summary>
    public ImmutableSortedSet<NodeId> Corrupted { get; init; } = [];

    /// <summary>The members that are short of disk space.</summary>
    public ImmutableSortedDictionary<NodeId, DiskLevel> Disks { get; init; } =
        ImmutableSortedDictionary<NodeId, DiskLevel>.Empty;

    /// <summary>A quorum depends on a member whose disk is full, so the data must not grow.</summary>
    public bool IsDiskFull => !Disks.IsEmpty && Disks.ContainsValue(DiskLevel.Full);

    /// <summary>Where a downgrade under way goes, "3.6.0"; empty when there is none.</summary>
    public string DowngradeTarget { get; init; } = "";

    /// <summary>
    /// A random number that tells this cluster from others with the same id: ids follow from names and URLs, as in
    /// etcd. A cluster that is made from a snapshot gets another one. 0 until the first leader has made it.
    /// </summary>
    public ulong Incarnation { get; init; }

    /// <summary>The clusters from whose snapshots this one was made. A member that still has the data of one of them
    /// must not come near.</summary>
    public ImmutableArray<ulong> FormerIncarnations { get; init; } = [];

    /// <summary>NOSPACE stands.</summary>
    public bool IsFull => Alarms.Any(static alarm => alarm.Alarm == AlarmType.Nospace);

    /// <summary>A CORRUPT alarm that stops everybody, as etcd's do: raised by hand, or because nobody can tell who is
    /// right.</summary>
    public bool IsCorrupt =>
        !Alarms.IsEmpty && Alarms.Any(alarm => alarm.Alarm == AlarmType.Corrupt && !NeedsRebuild(new(alarm.MemberID)));

    /// <summary>The member has a CORRUPT alarm that concerns only its own state.</summary>
    public bool NeedsRebuild(NodeId member) => Diverged.Contains(member) || Corrupted.Contains(member);

    public bool HasCorruptAlarm(NodeId member) =>
        Alarms.Any(alarm => alarm.Alarm == AlarmType.Corrupt && alarm.MemberID == member.Value);

    public static readonly ClusterView Empty = new(ImmutableSortedDictionary<NodeId, ClusterMember>.Empty, [], [], "");
}
