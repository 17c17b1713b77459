using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Text;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State;

/// <summary>Members, removed ids, alarms and the cluster version as applied state. Each change
/// makes a new <see cref="View"/>.</summary>
sealed class ClusterTable(AppliedBatch batch)
{
    const byte Format = 1;

    /// <summary>Values of the alarms raised by <see cref="SetCondition"/>. Other alarms have an empty value.</summary>
    const byte DivergedMark = 1,
        CorruptedMark = 2;

    public ClusterView View { get; private set; } = ClusterView.Empty;

    public MembershipConfig Config { get; private set; } = MembershipConfig.Empty;

    public void Restore(IKeyValueEngine engine)
    {
        IEnumerable<EngineRow> Rows(byte[] kind) => engine.Scan(Table.Meta, kind, MetaKeys.EndOf(kind));
        ImmutableSortedSet<NodeId> Marked(byte mark) =>
            [
                .. Rows(MetaKeys.Alarms)
                    .Where(row => row.Value is [var value] && value == mark)
                    .Select(row => new NodeId(MetaKeys.NumberIn(row.Key))),
            ];
        var version = engine.Get(Table.Meta, MetaKeys.ClusterVersion);
        View = new(
            Rows(MetaKeys.Members)
                .Select(row => Decode(row.Value))
                .ToImmutableSortedDictionary(member => member.Id, member => member),
            [.. Rows(MetaKeys.RemovedMembers).Select(row => new NodeId(MetaKeys.NumberIn(row.Key)))],
            [
                .. Rows(MetaKeys.Alarms)
                    .Select(row => new AlarmMember
                    {
                        MemberID = MetaKeys.NumberIn(row.Key),
                        Alarm = (AlarmType)row.Key[^1],
                    }),
            ],
            version is null ? "" : Encoding.ASCII.GetString(version)
        )
        {
            DowngradeTarget = engine.Get(Table.Meta, MetaKeys.DowngradeTarget) is { } target
                ? Encoding.ASCII.GetString(target)
                : "",
            Incarnation = engine.Get(Table.Meta, MetaKeys.Incarnation) is { } incarnation
                ? BinaryPrimitives.ReadUInt64BigEndian(incarnation)
                : 0,
            Disks = Rows(MetaKeys.Disks)
                .ToImmutableSortedDictionary(
                    row => new NodeId(MetaKeys.NumberIn(row.Key)),
                    row => (DiskLevel)row.Value[0]
                ),
            FormerIncarnations = Incarnations.Decode(engine.Get(Table.Meta, MetaKeys.FormerIncarnations)),
            Diverged = Marked(DivergedMark),
            Corrupted = Marked(CorruptedMark),
        };
        FollowConfig();
    }

    /// <summary>
    /// Takes over what consensus has already done to its configuration: what may be done at all was checked before it
    /// was proposed.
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
                // The first members of a cluster are named by its flags; others tell their names when they start.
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
        FollowConfig();
    }

    /// <summary>False for a change that would take the last vote: a cluster without voters could never change
    /// again.</summary>
    public bool KeepsVoter(ConfigChangeKind kind, NodeId id) =>
        kind is not (ConfigChangeKind.Remove or ConfigChangeKind.AddLearner)
        || Config.Voters.Count != 1
        || !Config.Voters.Contains(id);

    /// <summary>A member that was removed meanwhile is no member again by telling its name.</summary>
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
            }
        );
    }

    /// <summary>Records the level. The member has a NOSPACE alarm for as long as it is full.</summary>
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

    public void SetVersion(string version)
    {
        batch.Put(Table.Meta, MetaKeys.ClusterVersion, Encoding.ASCII.GetBytes(version));
        View = View with { Version = version };
    }

    /// <summary>The last one counts: a copy of a cluster gets a new one (<see cref="CopiedClusters"/>).</summary>
    public void SetIncarnation(ulong incarnation)
    {
        batch.Put(Table.Meta, MetaKeys.Incarnation, BigEndian.Of(incarnation));
        View = View with { Incarnation = incarnation };
    }

    /// <summary>Empty: no longer.</summary>
    public void SetDowngradeTarget(string version)
    {
        if (version.Length > 0)
            batch.Put(Table.Meta, MetaKeys.DowngradeTarget, Encoding.ASCII.GetBytes(version));
        else
            batch.Delete(Table.Meta, MetaKeys.DowngradeTarget);
        View = View with { DowngradeTarget = version };
    }

    /// <summary>False when it stood already.</summary>
    public bool Raise(NodeId member, AlarmType type) => Raise(member, type, mark: []);

    /// <summary>
    /// The member's state is not what the others' is: CORRUPT in its name, for itself alone. Nothing happens if a
    /// quorum of the voters would then be marked. Perhaps nobody else has every write, and all would wait for ever for
    /// a state to be rebuilt from.
    /// </summary>
    void Diverge(NodeId member)
    {
        var marked = Config.Voters.Count(voter => voter == member || View.Diverged.Contains(voter));
        if (marked >= Quorum.Size(Config.Voters.Count) || !View.Members.ContainsKey(member))
            return;
        if (View.Corrupted.Contains(member))
            Clear(member, AlarmType.Corrupt);
        if (Raise(member, AlarmType.Corrupt, [DivergedMark]))
            View = View with { Diverged = View.Diverged.Add(member) };
    }

    /// <summary>Raises or clears the CORRUPT alarm of one member. An alarm that was raised manually stays. All members
    /// may report corrupt files at once.</summary>
    public void SetCondition(Divergence verdict)
    {
        var member = new NodeId(verdict.MemberId);
        if (verdict.Healed)
        {
            if (View.NeedsRebuild(member))
                Clear(member, AlarmType.Corrupt);
        }
        else if (!verdict.Corrupt)
            Diverge(member);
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

    /// <summary>False when there was none.</summary>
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

    void FollowConfig()
    {
        var byRole = View.Members.Values.ToLookup(member => member.IsLearner, member => member.Id);
        Config = new([.. byRole[false]], [.. byRole[true]]);
    }

    /// <summary>Format, the length of the version, the version, then etcd's own message for a member.</summary>
    static byte[] Encode(ClusterMember member)
    {
        var message = MemberResponses.Of(member).ToByteArray();
        return [Format, (byte)member.Version.Length, .. Encoding.ASCII.GetBytes(member.Version), .. message];
    }

    static ClusterMember Decode(byte[] row)
    {
        if (row[0] != Format)
            throw new StateFormatException(row[0], Format);
        var version = Encoding.ASCII.GetString(row, 2, row[1]);
        var message = Member.Parser.ParseFrom(row.AsSpan(2 + row[1]));
        return new(
            new(message.ID),
            message.Name,
            [.. message.PeerURLs],
            [.. message.ClientURLs],
            message.IsLearner,
            version
        );
    }
}
