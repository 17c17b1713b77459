using System.Buffers.Binary;

namespace Store.State.Engine;

/// <summary>
/// Defines the keys of <see cref="Table.Meta"/>. The first byte identifies the kind of row. The keys are persisted, so
/// their meaning must never change.
/// </summary>
public static class MetaKeys
{
    /// <summary>
    /// The key of the <c>StateMetadata</c> row, which contains the applied index and term, revisions, space usage and
    /// hash.
    /// </summary>
    public static readonly byte[] Applied = [1];

    /// <summary>
    /// The key of the row that stores the progress of physical compaction. This is the only row that may differ between
    /// members.
    /// </summary>
    public static readonly byte[] CompactionProgress = [2];

    /// <summary>The key of the cluster's 8-byte incarnation ID.</summary>
    public static readonly byte[] Incarnation = [9];

    /// <summary>The key of the list of 8-byte incarnation IDs that the cluster was restored from.</summary>
    public static readonly byte[] FormerIncarnations = [10];

    /// <summary>The key of the row that stores the auth revision and whether authentication is enabled.</summary>
    public static readonly byte[] Auth = [4];

    /// <summary>The key of the tenant settings and the tenant ID counter.</summary>
    public static readonly byte[] TenantCatalog = [11];

    /// <summary>The key of the command that is being applied in slices, if there is one.</summary>
    public static readonly byte[] SlicedCommand = [12];

    /// <summary>The key of the progress of the <see cref="SlicedCommand"/>.</summary>
    public static readonly byte[] SliceProgress = [15];

    /// <summary>The key of the quota bytes that sliced revisions have superseded.</summary>
    public static readonly byte[] SlicedHistory = [13];

    /// <summary>The key of the cluster's epochs and fence.</summary>
    public static readonly byte[] Replication = [14];

    /// <summary>The key prefixes of the segments of the two <see cref="RevisionMap"/> instances.</summary>
    public static readonly byte[] CompactionPoints = [26],
        HistoryFloors = [27];

    const byte LeaseKind = 16,
        MemberKind = 17,
        RemovedKind = 18,
        AlarmKind = 19,
        UserKind = 20,
        RoleKind = 21,
        RevisionTimeKind = 22,
        DiskKind = 23,
        TenantKind = 24,
        UsageKind = 25,
        RemovedTenantKind = 30,
        LinkKind = 31,
        LinkPositionKind = 32,
        FragmentKind = 33,
        SliceTicketKind = 34,
        StagedBatchKind = 35,
        RevisionPartKind = 36;

    public static readonly byte[] Leases = [LeaseKind];
    public static readonly byte[] Members = [MemberKind];
    public static readonly byte[] RemovedMembers = [RemovedKind];
    public static readonly byte[] Alarms = [AlarmKind];
    public static readonly byte[] Disks = [DiskKind];
    public static readonly byte[] Users = [UserKind];
    public static readonly byte[] Roles = [RoleKind];
    public static readonly byte[] Tenants = [TenantKind];
    public static readonly byte[] Usages = [UsageKind];
    public static readonly byte[] RemovedTenants = [RemovedTenantKind];
    public static readonly byte[] Links = [LinkKind];
    public static readonly byte[] Fragments = [FragmentKind];
    public static readonly byte[] StagedBatches = [StagedBatchKind];
    public static readonly byte[] RevisionParts = [RevisionPartKind];
    public static readonly byte[] SliceTickets = [SliceTicketKind];

    /// <summary>The key prefix of revision timestamps. See <see cref="RevisionTimeReader"/>.</summary>
    public static readonly byte[] RevisionTimes = [RevisionTimeKind];

    /// <summary>The kinds of rows that describe keys and leases, and are discarded together with them.</summary>
    internal static readonly byte[][] Data =
    [
        CompactionProgress,
        SlicedHistory,
        CompactionPoints,
        HistoryFloors,
        Leases,
        RevisionTimes,
        Usages,
        RemovedTenants,
        RevisionParts,
    ];

    /// <summary>Returns the key of a lease. Lease IDs sort as unsigned numbers.</summary>
    public static byte[] Lease(long id) => CreateKey(LeaseKind, (ulong)id);

    public static byte[] Member(Raft.NodeId id) => CreateKey(MemberKind, id.Value);

    public static byte[] RemovedMember(Raft.NodeId id) => CreateKey(RemovedKind, id.Value);

    public static byte[] Alarm(Raft.NodeId member, int type) => [.. CreateKey(AlarmKind, member.Value), (byte)type];

    public static byte[] Disk(Raft.NodeId member) => CreateKey(DiskKind, member.Value);

    public static byte[] User(string name) => [UserKind, .. System.Text.Encoding.UTF8.GetBytes(name)];

    public static byte[] Role(string name) => [RoleKind, .. System.Text.Encoding.UTF8.GetBytes(name)];

    public static byte[] Tenant(uint id) => CreateKey(TenantKind, id);

    public static byte[] Usage(uint id) => CreateKey(UsageKind, id);

    public static byte[] Link(uint tenant) => CreateKey(LinkKind, tenant);

    public static byte[] SliceTicket(ulong id) => CreateKey(SliceTicketKind, id);

    public static byte[] StagedBatch(uint index) => CreateKey(StagedBatchKind, index);

    public static byte[] RevisionPart(int firstSub) => CreateKey(RevisionPartKind, (ulong)firstSub);

    public static byte[] LinkPosition(uint tenant) => CreateKey(LinkPositionKind, tenant);

    public static byte[] Fragment(uint tenant, int index) =>
        [.. CreateKey(FragmentKind, tenant), .. BigEndian.GetBytes((long)index)];

    public static byte[] RemovedTenant(long revision, uint id) =>
        [.. CreateKey(RemovedTenantKind, (ulong)revision), .. BigEndian.GetBytes((long)id)];

    public static byte[] RevisionTime(long revision) => CreateKey(RevisionTimeKind, (ulong)revision);

    /// <summary>Returns the exclusive upper bound of all keys with the given kind prefix.</summary>
    public static byte[] EndOf(byte[] kind) => [(byte)(kind[0] + 1)];

    /// <summary>Extracts the number from a key that consists of a one-byte kind prefix and a number.</summary>
    public static ulong ReadNumber(byte[] key) => BinaryPrimitives.ReadUInt64BigEndian(key.AsSpan(1));

    static byte[] CreateKey(byte kind, ulong number)
    {
        var key = new byte[9];
        key[0] = kind;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1), number);
        return key;
    }
}
