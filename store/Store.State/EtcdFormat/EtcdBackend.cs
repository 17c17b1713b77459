using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Google.Protobuf;
using Store.Raft;
using Store.State.Engine;
using Store.State.Leases;
using Store.State.Membership;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.EtcdFormat;

/// <summary>
/// Exports the state in the backend layout of etcd 3.6. Event log rows match etcd's rows except for their header, so a
/// StoreCluster snapshot is a valid etcd snapshot.
/// </summary>
public static class EtcdBackend
{
    /// <summary>
    /// The etcd version whose layout is written. etcd 3.5 ignores this value, and later versions migrate from it.
    /// </summary>
    public const string StorageVersion = "3.6.0";

    /// <summary>
    /// The cluster version recorded in a snapshot. It is the lowest etcd version that reads this layout, because etcd
    /// may reject a cluster version above its own. A cluster raises the version automatically once its members agree.
    /// </summary>
    const string ClusterVersion = "3.5.0";

    const int MaxNumberFieldBytes = 11;

    /// <summary>
    /// Returns the buckets sorted by name. The pairs are read lazily, so the view must stay pinned during enumeration.
    /// </summary>
    /// <param name="after">
    /// The revision after which an incremental backup starts (see <see cref="BackendChain"/>). If it is set, it must
    /// not be below any history floor.
    /// </param>
    public static IReadOnlyList<BackendBucket> Buckets(PinnedView view, Revision after = default) =>
        [
            new(
                BackendKeys.Alarm,
                Sorted(ClusterAlarms(view.View.Cluster).Select(alarm => new BackendPair(alarm.ToByteArray(), default)))
            ),
            new(
                BackendKeys.Auth,
                [
                    new(BackendKeys.AuthEnabled.ToArray(), new byte[] { view.View.Auth.Enabled ? (byte)1 : (byte)0 }),
                    new(BackendKeys.AuthRevision.ToArray(), BigEndian.GetBytes(view.View.Auth.Revision)),
                ]
            ),
            new(
                BackendKeys.AuthRoles,
                view.View.Auth.RolesInOrder.Select(role => new BackendPair(
                    Encoding.UTF8.GetBytes(role.Name),
                    role.ToMessage().ToByteArray()
                ))
            ),
            new(
                BackendKeys.AuthUsers,
                view.View.Auth.UsersInOrder.Select(user => new BackendPair(
                    Encoding.UTF8.GetBytes(user.Name),
                    user.ToMessage().ToByteArray()
                ))
            ),
            new(
                BackendKeys.Cluster,
                [new(BackendKeys.ClusterVersion.ToArray(), Encoding.ASCII.GetBytes(ClusterVersion))]
            ),
            new(BackendKeys.Key, Rows(view, after)),
            new(BackendKeys.Lease, view.Leases.Select(Lease)),
            new(
                BackendKeys.Members,
                Sorted(
                    view.View.Cluster.Members.Values.Select(member => new BackendPair(
                        Hexadecimal(member.Id),
                        EncodeMember(member)
                    ))
                )
            ),
            new(
                BackendKeys.MembersRemoved,
                Sorted(view.View.Cluster.Removed.Select(id => new BackendPair(Hexadecimal(id), "removed"u8.ToArray())))
            ),
            new(BackendKeys.Meta, Meta(view, after)),
            .. TenantBucket.Export(view, after),
        ];

    /// <summary>
    /// Returns the alarms to export. Alarms about corrupt files on a single member are omitted, because they do not
    /// apply to the exported data. In etcd, such an alarm would block all writes to the restored cluster.
    /// </summary>
    static IEnumerable<Protocol.Etcdserverpb.AlarmMember> ClusterAlarms(ClusterView cluster) =>
        cluster.Alarms.Where(alarm =>
            alarm.Alarm != Protocol.Etcdserverpb.AlarmType.Corrupt || !cluster.NeedsRebuild(new(alarm.MemberID))
        );

    /// <summary>
    /// Returns every row of an incremental backup, or the rows of a full snapshot that survive compaction. etcd has one
    /// compacted revision, so the highest compaction point applies to all keys. At or below it, only the latest row of
    /// each key is kept, and a tombstone only if it is not older. Retained history is omitted, because administrators
    /// rely on compaction to remove secrets. The result does not depend on this member's physical compaction progress.
    /// </summary>
    static IEnumerable<BackendPair> Rows(PinnedView view, Revision after)
    {
        var reader = view.Reader;
        var compacted = after == Revision.None ? reader.Compacted.Highest : RevisionMap.Never;
        using var surviving = new SurvivingRows(reader.Root, compacted);
        var key = new byte[BackendKeys.MaxRevisionBytes];
        foreach (var (id, row) in view.Rows(after))
        {
            if (!surviving.Contains(id))
                continue;
            var tombstone = Row.IsTombstone(row.Span);
            var encoded = Row.KeyValue(row);
            yield return new(
                key.AsMemory(0, BackendKeys.WriteRevision(key, id, tombstone)),
                tombstone ? encoded[..KeyValueCodec.KeyFieldSize(Row.Fields(row.Span).Key)] : encoded
            );
        }
    }

    /// <summary>Encodes a lease as leasepb.Lease.</summary>
    internal static BackendPair Lease(LeaseInfo lease)
    {
        var value = new byte[4 * MaxNumberFieldBytes];
        var left = value.AsSpan();
        KeyValueCodec.WriteNumber(ref left, 1 << 3, lease.Id.Value);
        KeyValueCodec.WriteNumber(ref left, 2 << 3, lease.GrantedSeconds);
        KeyValueCodec.WriteNumber(ref left, 3 << 3, lease.RemainingSeconds);
        KeyValueCodec.WriteNumber(ref left, BackendRows.LeaseOwnerTag, lease.Tenant);
        return new(BigEndian.GetBytes(lease.Id.Value), value.AsMemory(0, value.Length - left.Length));
    }

    static IEnumerable<BackendPair> Meta(PinnedView view, Revision after)
    {
        var highest = new Revision(view.View.CompactionPoints.Highest);
        var compacted = BackendKeys.Revision(new(highest, 0));
        var wasCompacted = highest > Revision.None;
        yield return new(BackendKeys.ConfState.ToArray(), ConfState(view.View.Cluster));
        yield return new(BackendKeys.ConsistentIndex.ToArray(), BigEndian.GetBytes(view.View.Applied.Value));
        yield return new(BackendKeys.FeatureLevel.ToArray(), BigEndian.GetBytes((ulong)view.View.Cluster.FeatureLevel));
        if (wasCompacted)
            yield return new(BackendKeys.FinishedCompact.ToArray(), compacted);
        if (Incarnations.Encode(view.View.Cluster) is { Length: > 0 } incarnations)
            yield return new(BackendKeys.Incarnations.ToArray(), incarnations);
        var record = view.View.Replication.Record;
        var lineage = new Protocol.Replicated.ReplicationRecord { Epochs = { record.Epochs }, Gaps = { record.Gaps } };
        if (lineage.ToByteArray() is { Length: > 0 } replication)
            yield return new(BackendKeys.Replication.ToArray(), replication);
        foreach (var pair in view.TimedRevisions(after))
            yield return new(BackendKeys.Time(pair.Revision), pair.Encode());
        if (wasCompacted)
            yield return new(BackendKeys.ScheduledCompact.ToArray(), compacted);
        yield return new(BackendKeys.StorageVersion.ToArray(), Encoding.ASCII.GetBytes(StorageVersion));
        yield return new(BackendKeys.Term.ToArray(), BigEndian.GetBytes(view.AppliedTerm.Value));
    }

    /// <summary>Encodes raftpb.ConfState as JSON, in the form that Go produces.</summary>
    static byte[] ConfState(ClusterView cluster) =>
        Json(json =>
        {
            WriteIds(json, "voters", cluster.Members.Values.Where(member => !member.IsLearner));
            WriteIds(json, "learners", cluster.Members.Values.Where(member => member.IsLearner));
            json.WriteBoolean("auto_leave", false);
        });

    static void WriteIds(Utf8JsonWriter json, string name, IEnumerable<ClusterMember> members)
    {
        var ids = members.Select(member => member.Id.Value).ToList();
        if (ids.Count == 0)
            return;
        json.WriteStartArray(name);
        foreach (var id in ids)
            json.WriteNumberValue(id);
        json.WriteEndArray();
    }

    static byte[] EncodeMember(ClusterMember member) =>
        Json(json =>
        {
            json.WriteNumber("id", member.Id.Value);
            WriteStrings(json, "peerURLs", member.PeerUrls);
            if (member.IsLearner)
                json.WriteBoolean("isLearner", true);
            if (member.Name.Length > 0)
                json.WriteString("name", member.Name);
            if (!member.ClientUrls.IsDefaultOrEmpty)
                WriteStrings(json, "clientURLs", member.ClientUrls);
        });

    static void WriteStrings(Utf8JsonWriter json, string name, IEnumerable<string> texts)
    {
        json.WriteStartArray(name);
        foreach (var text in texts)
            json.WriteStringValue(text);
        json.WriteEndArray();
    }

    static byte[] Json(Action<Utf8JsonWriter> write)
    {
        var buffer = new ArrayBufferWriter<byte>();
        using var json = new Utf8JsonWriter(buffer);
        json.WriteStartObject();
        write(json);
        json.WriteEndObject();
        json.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    static byte[] Hexadecimal(NodeId id) =>
        Encoding.ASCII.GetBytes(id.Value.ToString("x", CultureInfo.InvariantCulture));

    internal static List<BackendPair> Sorted(IEnumerable<BackendPair> pairs)
    {
        var sorted = pairs.ToList();
        sorted.Sort((a, b) => a.Key.Span.SequenceCompareTo(b.Key.Span));
        return sorted;
    }
}
