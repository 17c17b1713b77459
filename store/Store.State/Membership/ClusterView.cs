using System.Collections.Immutable;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State.Membership;

/// <summary>The replicated attributes of a cluster member.</summary>
/// <param name="Name">
/// The member name, which is empty until the member has started and published its attributes.
/// </param>
/// <param name="Version">The StoreCluster version. Like the other versions, it is published with the name.</param>
public sealed record ClusterMember(
    NodeId Id,
    string Name,
    ImmutableArray<string> PeerUrls,
    ImmutableArray<string> ClientUrls,
    bool IsLearner,
    string Version
)
{
    /// <summary>The etcd version whose API the member implements, such as "3.6.0".</summary>
    public string EtcdVersion { get; init; } = "";

    public uint MaxFeatureLevel { get; init; }
}

/// <summary>
/// An immutable view of the members, removed members, alarms and versions. It is part of every <see cref="StateView"/>.
/// </summary>
/// <param name="Removed">The IDs of removed members, which must never be reused.</param>
/// <param name="Alarms">The active alarms, sorted by member and type.</param>
public sealed record ClusterView(
    ImmutableSortedDictionary<NodeId, ClusterMember> Members,
    ImmutableSortedSet<NodeId> Removed,
    ImmutableArray<AlarmMember> Alarms
)
{
    /// <summary>See <see cref="FeatureLevels"/>. It never decreases.</summary>
    public uint FeatureLevel { get; init; } = FeatureLevels.Oldest;

    /// <summary>
    /// Whether the first leader will still choose the level. A restored cluster keeps the level of its backup, so that
    /// a restore does not finalize an upgrade.
    /// </summary>
    internal bool IsNew => this is { Incarnation: 0, FormerIncarnations: [] };

    /// <summary>The highest feature level that every member, including learners, has published support for.</summary>
    public uint AvailableLevel =>
        Math.Max(FeatureLevel, Members.Values.Select(member => member.MaxFeatureLevel).DefaultIfEmpty().Min());

    /// <summary>
    /// What etcd calls the cluster version: the lowest minor version of the members, such as "3.6.0". It is reported to
    /// clients and has no other effect. It is empty until a member has published its version.
    /// </summary>
    public string EtcdVersion =>
        Members.Values.Min(member => Version.TryParse(member.EtcdVersion, out var parsed) ? parsed : null) is { } lowest
            ? $"{lowest.Major}.{lowest.Minor}.0"
            : "";

    /// <summary>
    /// The members whose state has diverged and is being resynced. Each has a CORRUPT alarm that does not affect other
    /// members.
    /// </summary>
    public ImmutableSortedSet<NodeId> Diverged { get; init; } = [];

    /// <summary>
    /// The members that have reported corrupt files. Each has a CORRUPT alarm, but that alarm alone does not stop any
    /// member, because checksums prevent corrupt data from being served.
    /// </summary>
    public ImmutableSortedSet<NodeId> Corrupted { get; init; } = [];

    /// <summary>The members that are low on disk space.</summary>
    public ImmutableSortedDictionary<NodeId, DiskLevel> Disks { get; init; } =
        ImmutableSortedDictionary<NodeId, DiskLevel>.Empty;

    /// <summary>
    /// Whether a member that is needed for quorum has a full disk. In that case, writes that add data are rejected.
    /// </summary>
    public bool IsDiskFull => !Disks.IsEmpty && Disks.ContainsValue(DiskLevel.Full);

    /// <summary>
    /// A random number that distinguishes this cluster from others with the same ID. As in etcd, cluster IDs are
    /// derived from member names and URLs and are not unique. A cluster restored from a snapshot gets a new
    /// incarnation. The value is 0 until the first leader assigns it.
    /// </summary>
    public ulong Incarnation { get; init; }

    /// <summary>
    /// The incarnation IDs of the clusters that this cluster was restored from. A member that still has data from one
    /// of those clusters must not join.
    /// </summary>
    public ImmutableArray<ulong> FormerIncarnations { get; init; } = [];

    /// <summary>
    /// Returns whether an incarnation is that of another restore, with the same IDs as this restored cluster. Only the
    /// high half counts, because <see cref="IncarnationRule"/> changes the other one in a running cluster.
    /// </summary>
    public bool IsOtherRestore(ulong incarnation) =>
        !FormerIncarnations.IsEmpty
        && Incarnation != 0
        && incarnation != 0
        && incarnation >> 32 != Incarnation >> 32
        && !FormerIncarnations.Contains(incarnation);

    /// <summary>Returns whether a member with the given incarnation has other data, despite the same IDs.</summary>
    public bool Excludes(ulong incarnation) => FormerIncarnations.Contains(incarnation) || IsOtherRestore(incarnation);

    /// <summary>Whether a NOSPACE alarm is active.</summary>
    public bool IsFull => Alarms.Any(static alarm => alarm.Alarm == AlarmType.Nospace);

    /// <summary>
    /// Whether a cluster-wide CORRUPT alarm is active, which stops all members as it does in etcd. Such an alarm is
    /// raised manually or when the correct state cannot be determined.
    /// </summary>
    public bool IsCorrupt =>
        !Alarms.IsEmpty && Alarms.Any(alarm => alarm.Alarm == AlarmType.Corrupt && !NeedsRebuild(new(alarm.MemberID)));

    /// <summary>Returns whether the member has a CORRUPT alarm that affects only its own state.</summary>
    public bool NeedsRebuild(NodeId member) => Diverged.Contains(member) || Corrupted.Contains(member);

    public bool HasCorruptAlarm(NodeId member) =>
        Alarms.Any(alarm => alarm.Alarm == AlarmType.Corrupt && alarm.MemberID == member.Value);

    public static readonly ClusterView Empty = new(ImmutableSortedDictionary<NodeId, ClusterMember>.Empty, [], []);
}
