using System.Buffers.Binary;
using System.Collections.Immutable;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.Membership;

/// <summary>
/// Stores the applied members, removed member IDs, alarms and feature level. Each change creates a new
/// <see cref="View"/>.
/// </summary>
sealed class ClusterTable(AppliedBatch batch)
{
    const byte Format = 1;

    /// <summary>
    /// The marker values that are stored for alarms raised by <see cref="SetCondition"/>. All other alarms are stored
    /// with an empty value.
    /// </summary>
    const byte DivergedMark = 1,
        CorruptedMark = 2;

    public ClusterView View { get; private set; } = ClusterView.Empty;

    public MembershipConfig Config { get; private set; } = MembershipConfig.Empty;

    public void Restore(IKeyValueEngine engine)
    {
        IEnumerable<EngineRow> Rows(byte[] kind) => engine.Scan(Table.Meta, kind, MetaKeys.EndOf(kind));
        ImmutableSortedSet<NodeId> MembersWithMark(byte mark) =>
            [
                .. Rows(MetaKeys.Alarms)
                    .Where(row => row.Value is [var value] && value == mark)
                    .Select(row => new NodeId(MetaKeys.ReadNumber(row.Key))),
            ];
        View = new(
            Rows(MetaKeys.Members)
                .Select(row => Decode(row.Value))
                .ToImmutableSortedDictionary(member => member.Id, member => member),
            [.. Rows(MetaKeys.RemovedMembers).Select(row => new NodeId(MetaKeys.ReadNumber(row.Key)))],
            [
                .. Rows(MetaKeys.Alarms)
                    .Select(row => new AlarmMember
                    {
                        MemberID = MetaKeys.ReadNumber(row.Key),
                        Alarm = (AlarmType)row.Key[^1],
                    }),
            ]
        )
        {
            FeatureLevel = StateMetadata.FromRow(engine.Get(Table.Meta, MetaKeys.Applied)).FeatureLevel,
            Incarnation = engine.Get(Table.Meta, MetaKeys.Incarnation) is { } incarnation
                ? BinaryPrimitives.ReadUInt64BigEndian(incarnation)
                : 0,
            Disks = Rows(MetaKeys.Disks)
                .ToImmutableSortedDictionary(
                    row => new NodeId(MetaKeys.ReadNumber(row.Key)),
                    row => (DiskLevel)row.Value[0]
                ),
            FormerIncarnations = Incarnations.Decode(engine.Get(Table.Meta, MetaKeys.FormerIncarnations)),
            Diverged = MembersWithMark(DivergedMark),
            Corrupted = MembersWithMark(CorruptedMark),
        };
        UpdateConfig();
    }

    /// <summary>
    /// Applies a membership change that Raft has already applied to its own configuration. The change was validated
    /// before it was proposed.
    /// </summary>
    public void Apply(ConfigChangeKind kind, NodeId id, Member? described)
    {
        var known = View.Members.GetValueOrDefault(id);
        switch (kind)
        {
            case ConfigChangeKind.Remove:
                Remove(id);
                break;
            case ConfigChangeKind.Update when known is not null && described is not null:
                Save(known with { PeerUrls = [.. described.PeerURLs] });
                break;
            case ConfigChangeKind.Promote when known is not null:
                Save(known with { IsLearner = false });
                break;
            case ConfigChangeKind.AddVoter or ConfigChangeKind.AddLearner:
                var isLearner = kind == ConfigChangeKind.AddLearner;
                var urls = described?.PeerURLs ?? [];
                // The initial members get their names from flags. Members added later publish their names at startup.
                Save(
                    known is null
                        ? new(id, described?.Name ?? "", [.. urls], [], isLearner, "")
                        : known with
                        {
                            IsLearner = isLearner,
                            PeerUrls = [.. urls],
                        }
                );
                break;
        }
        UpdateConfig();
    }

    /// <summary>
    /// Returns <c>false</c> if the change would remove the last voter, because a cluster without voters can never
    /// commit again.
    /// </summary>
    public bool KeepsVoter(ConfigChangeKind kind, NodeId id) =>
        kind is not (ConfigChangeKind.Remove or ConfigChangeKind.AddLearner)
        || Config.Voters.Count != 1
        || !Config.Voters.Contains(id);

    /// <summary>
    /// Stores the attributes that a member published. They are ignored if the member has since been removed.
    /// </summary>
    public void SetAttributes(MemberAttributes attributes)
    {
        if (View.Members.GetValueOrDefault(new(attributes.MemberId)) is not { } member)
            return;
        Save(
            member with
            {
                Name = attributes.Name,
                ClientUrls = [.. attributes.ClientUrls],
                Version = attributes.Version,
                EtcdVersion = attributes.EtcdVersion,
                MaxFeatureLevel = attributes.MaxFeatureLevel,
            }
        );
    }

    /// <summary>
    /// Records a member's disk level. The member has a NOSPACE alarm for as long as its disk is full.
    /// </summary>
    public void SetDisk(NodeId member, DiskLevel level)
    {
        var former = View.Disks.GetValueOrDefault(member);
        if (level is DiskLevel.Low or DiskLevel.Full && View.Members.ContainsKey(member))
        {
            batch.Put(Table.Meta, MetaKeys.Disk(member), new[] { (byte)level });
            View = View with { Disks = View.Disks.SetItem(member, level) };
        }
        else if (former != DiskLevel.Sufficient)
        {
            batch.Delete(Table.Meta, MetaKeys.Disk(member));
            View = View with { Disks = View.Disks.Remove(member) };
        }
        if (View.Disks.GetValueOrDefault(member) == DiskLevel.Full)
            Raise(member, AlarmType.Nospace);
        else if (former == DiskLevel.Full)
            Clear(member, AlarmType.Nospace);
    }

    /// <summary>Raises the feature level, which is stored in the <see cref="StateMetadata"/> of the batch.</summary>
    /// <exception cref="StateFormatException">This member was rolled back just before the level was raised.</exception>
    public void RaiseFeatureLevel(uint level)
    {
        if (level <= View.FeatureLevel)
            return;
        StateFormatException.ThrowIfUnsupported(level);
        View = View with { FeatureLevel = level };
    }

    /// <summary>
    /// Sets the cluster's incarnation ID, replacing any previous value. A copy of a cluster gets a new incarnation ID
    /// (see <see cref="IncarnationRule"/>).
    /// </summary>
    public void SetIncarnation(ulong incarnation)
    {
        batch.Put(Table.Meta, MetaKeys.Incarnation, BigEndian.GetBytes(incarnation));
        View = View with { Incarnation = incarnation };
    }

    /// <summary>Raises an alarm. Returns <c>false</c> if it was already active.</summary>
    public bool Raise(NodeId member, AlarmType type) => Raise(member, type, mark: []);

    /// <summary>
    /// Marks a member as diverged by raising a CORRUPT alarm that affects only that member. The method does nothing if
    /// a quorum of the voters would then be marked as diverged. In that case, the remaining members might not have
    /// every write, and all members would wait forever for a source to resync from.
    /// </summary>
    void MarkDiverged(NodeId member)
    {
        var marked = Config.Voters.Count(voter => voter == member || View.Diverged.Contains(voter));
        if (marked >= Quorum.Size(Config.Voters.Count) || !View.Members.ContainsKey(member))
            return;
        if (View.Corrupted.Contains(member))
            Clear(member, AlarmType.Corrupt);
        if (Raise(member, AlarmType.Corrupt, [DivergedMark]))
            View = View with { Diverged = View.Diverged.Add(member) };
    }

    /// <summary>
    /// Raises or clears the CORRUPT alarm of one member. This method never clears a manually raised alarm. There is no
    /// limit on how many members may report corrupt files at the same time.
    /// </summary>
    public void SetCondition(Divergence verdict)
    {
        var member = new NodeId(verdict.MemberId);
        if (verdict.Healed)
        {
            if (View.NeedsRebuild(member))
                Clear(member, AlarmType.Corrupt);
        }
        else if (!verdict.Corrupt)
            MarkDiverged(member);
        else if (View.Members.ContainsKey(member) && Raise(member, AlarmType.Corrupt, [CorruptedMark]))
            View = View with { Corrupted = View.Corrupted.Add(member) };
    }

    bool Raise(NodeId member, AlarmType type, ReadOnlySpan<byte> mark)
    {
        if (View.Alarms.Any(alarm => alarm.MemberID == member.Value && alarm.Alarm == type))
            return false;
        batch.Put(Table.Meta, MetaKeys.Alarm(member, (int)type), mark.ToArray());
        AlarmMember[] all = [.. View.Alarms, new() { MemberID = member.Value, Alarm = type }];
        View = View with { Alarms = [.. all.OrderBy(alarm => alarm.MemberID).ThenBy(alarm => alarm.Alarm)] };
        return true;
    }

    /// <summary>Clears an alarm. Returns <c>false</c> if it was not active.</summary>
    public bool Clear(NodeId member, AlarmType type)
    {
        var left = View.Alarms.RemoveAll(alarm => alarm.MemberID == member.Value && alarm.Alarm == type);
        if (left.Length == View.Alarms.Length)
            return false;
        batch.Delete(Table.Meta, MetaKeys.Alarm(member, (int)type));
        View = View with
        {
            Alarms = left,
            Diverged = type == AlarmType.Corrupt ? View.Diverged.Remove(member) : View.Diverged,
            Corrupted = type == AlarmType.Corrupt ? View.Corrupted.Remove(member) : View.Corrupted,
        };
        return true;
    }

    void Save(ClusterMember member)
    {
        batch.Put(Table.Meta, MetaKeys.Member(member.Id), Encode(member));
        View = View with { Members = View.Members.SetItem(member.Id, member) };
    }

    void Remove(NodeId id)
    {
        SetDisk(id, DiskLevel.Sufficient);
        batch.Delete(Table.Meta, MetaKeys.Member(id));
        batch.Put(Table.Meta, MetaKeys.RemovedMember(id), default);
        View = View with { Members = View.Members.Remove(id), Removed = View.Removed.Add(id) };
        foreach (var alarm in View.Alarms)
            if (alarm.MemberID == id.Value)
                Clear(id, alarm.Alarm);
    }

    void UpdateConfig()
    {
        var byRole = View.Members.Values.ToLookup(member => member.IsLearner, member => member.Id);
        Config = new([.. byRole[false]], [.. byRole[true]]);
    }

    static byte[] Encode(ClusterMember member)
    {
        var record = new MemberRecord
        {
            Member = MemberResponses.ToMessage(member),
            Version = member.Version,
            EtcdVersion = member.EtcdVersion,
            MaxFeatureLevel = member.MaxFeatureLevel,
        };
        return [Format, .. record.ToByteArray()];
    }

    static ClusterMember Decode(byte[] row)
    {
        if (row[0] != Format)
            throw new StateFormatException(row[0], Format);
        var record = MemberRecord.Parser.ParseFrom(row.AsSpan(1));
        var member = record.Member;
        return new(
            new(member.ID),
            member.Name,
            [.. member.PeerURLs],
            [.. member.ClientURLs],
            member.IsLearner,
            record.Version
        )
        {
            EtcdVersion = record.EtcdVersion,
            MaxFeatureLevel = record.MaxFeatureLevel,
        };
    }
}
