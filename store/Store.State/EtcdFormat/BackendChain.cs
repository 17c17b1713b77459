using Store.State.Engine;
using Store.State.Mvcc;

namespace Store.State.EtcdFormat;

/// <summary>One full or incremental backup in a <see cref="BackendChain"/>.</summary>
/// <param name="Read">
/// Returns the pairs of a bucket in order, or an empty sequence if the bucket does not exist.
/// </param>
/// <param name="To">The revision at which the backup was taken.</param>
public sealed record ChainLink(Func<string, IEnumerable<BackendPair>> Read, Revision To);

/// <summary>
/// Combines a full backup and the subsequent incremental backups into an etcd backend for any revision that the backups
/// cover. Each backup in the chain contains the buckets of one point in time (see <see cref="EtcdBackend"/>). The rows
/// of each incremental backup start at or before the end of the previous backup.
/// </summary>
/// <remarks>
/// Keys are restored exactly at every revision. Leases, users and roles have no revisions. They are small and are
/// stored in full in each backup, so they reflect the time at which that backup was taken. A key at an earlier revision
/// can therefore reference a lease that the backup no longer contains (see <see cref="RestoreOptions.FormerLeases"/>).
/// Tenants are also stored in full, and <see cref="RestoredTenants"/> rewinds them to the revision.
/// <code>
///   full          to 100   rows 1..100     leases at 100
///   incremental   to 130   rows 101..130   leases at 130
///   incremental   to 150   rows 131..150   leases at 150
///   read at       140      rows 1..140     leases at 150, plus leases at 130 that keys reference at 140
/// </code>
/// </remarks>
public sealed class BackendChain
{
    /// <summary>The bucket names in sorted order.</summary>
    static readonly string[] NamesInOrder =
    [
        BackendKeys.Alarm,
        BackendKeys.Auth,
        BackendKeys.AuthRoles,
        BackendKeys.AuthUsers,
        BackendKeys.Cluster,
        BackendKeys.Key,
        BackendKeys.Lease,
        BackendKeys.Members,
        BackendKeys.MembersRemoved,
        BackendKeys.Meta,
        BackendKeys.Tenants,
    ];

    readonly IReadOnlyList<ChainLink> links;
    readonly Revision until;

    /// <summary>Creates a chain that is read at the given revision.</summary>
    /// <param name="links">The backups, oldest first. At least one backup is required.</param>
    /// <param name="until">The last revision to include. It must not exceed the revision of the last backup.</param>
    public BackendChain(IReadOnlyList<ChainLink> links, Revision until)
    {
        Raft.Invariant.Require(links.Count > 0 && until <= links[^1].To);
        this.links = links;
        this.until = until;
    }

    /// <summary>
    /// Whether to ignore the compactions that are recorded in later backups. If <c>true</c>, all history since the
    /// compacted revision of the first backup is available. A day of it has 86,400 timestamps, so the meta bucket
    /// omits them, and <see cref="SaveTimes"/> adds those that are needed.
    /// </summary>
    public bool KeepsHistory { get; init; }

    /// <summary>
    /// The compacted revision to report instead of the recorded one. It must be between the compacted revisions of the
    /// first and the last backup.
    /// </summary>
    public Revision? Compacted { get; init; }

    public IReadOnlyList<BackendBucket> Buckets =>
        [
            .. NamesInOrder
                .Where(name => name != BackendKeys.Tenants || Read(name).Any())
                .Select(name => new BackendBucket(name, Read(name))),
        ];

    /// <summary>
    /// The leases of the backup before the last one, for use as <see cref="RestoreOptions.FormerLeases"/>.
    /// </summary>
    public IEnumerable<BackendPair>? FormerLeases =>
        until == links[^1].To ? null : links.SkipLast(1).TakeLast(1).SelectMany(link => link.Read(BackendKeys.Lease));

    public IEnumerable<BackendPair> Read(string bucket) =>
        bucket switch
        {
            BackendKeys.Key => ReadRows(),
            BackendKeys.Meta => Meta(),
            BackendKeys.Tenants => TenantBucket.Combine(links, until),
            _ => links[^1].Read(bucket),
        };

    /// <summary>
    /// Writes the timestamps that date some revisions into a restored state. The timestamp of a revision is the first
    /// one at or after it, which can be in a later backup.
    /// </summary>
    public void SaveTimes(IEnumerable<Revision> revisions, IKeyValueEngine engine)
    {
        var undated = new Queue<Revision>(revisions.OrderBy(revision => revision.Value));
        var batch = new EngineBatch();
        foreach (var (i, link) in links.Index())
        {
            // A last link that was rewound also has the timestamps after its end.
            if (!undated.TryPeek(out var first) || (first > link.To && i < links.Count - 1))
                continue;
            foreach (var time in BackendRows.RevisionTimes(link.Read(BackendKeys.Meta)))
            {
                var count = undated.Count;
                while (undated.TryPeek(out var next) && next <= time.Revision)
                    undated.Dequeue();
                if (undated.Count < count)
                    batch.Put(Table.Meta, MetaKeys.RevisionTime(time.Revision.Value), time.Encode());
            }
        }
        engine.Write(batch);
    }

    IEnumerable<BackendPair> ReadRows()
    {
        var seen = Revision.None;
        foreach (var link in links)
        {
            foreach (var pair in link.Read(BackendKeys.Key))
            {
                var revision = BackendKeys.ReadRevision(pair.Key.Span).Id.Main;
                if (revision > until)
                    yield break;
                if (revision > seen)
                    yield return pair;
            }
            if (link.To > seen)
                seen = link.To;
        }
    }

    /// <summary>
    /// Returns the meta bucket. If the last backup was compacted beyond the requested revision, the compacted revision
    /// of an earlier backup is reported instead. This is valid because the chain contains all rows since that earlier
    /// revision.
    /// </summary>
    IEnumerable<BackendPair> Meta()
    {
        var compacted = Compacted
            ?? (
                KeepsHistory
                    ? CompactRevisionOf(links[0])
                    : links.Select(CompactRevisionOf).LastOrDefault(revision => revision <= until)
            );
        List<BackendPair> times = KeepsHistory ? [] : [.. RevisionTimes()];
        foreach (var pair in links[^1].Read(BackendKeys.Meta))
        {
            if (BackendKeys.ReadTime(pair.Key.Span) is not null)
                continue;
            if (pair.Key.Span.SequenceCompareTo(BackendKeys.Time(default)) > 0)
            {
                foreach (var time in times)
                    yield return time;
                times = [];
            }
            var isCompaction =
                pair.Key.Span.SequenceEqual(BackendKeys.ScheduledCompact)
                || pair.Key.Span.SequenceEqual(BackendKeys.FinishedCompact);
            if (!isCompaction)
                yield return pair;
            else if (compacted > Revision.None)
                yield return pair with
                {
                    Value = BackendKeys.Revision(new(compacted, 0)),
                };
        }
    }

    /// <summary>Returns the revision timestamps from all backups in the chain.</summary>
    IEnumerable<BackendPair> RevisionTimes()
    {
        var seen = Revision.None;
        foreach (var link in links)
        {
            foreach (var pair in link.Read(BackendKeys.Meta))
            {
                if (BackendKeys.ReadTime(pair.Key.Span) is not { } revision || revision <= seen || revision > until)
                    continue;
                seen = revision;
                yield return pair;
            }
        }
    }

    static Revision CompactRevisionOf(ChainLink link)
    {
        foreach (var pair in link.Read(BackendKeys.Meta))
            if (pair.Key.Span.SequenceEqual(BackendKeys.ScheduledCompact))
                return BackendKeys.ReadRevision(pair.Value.Span).Id.Main;
        return Revision.None;
    }
}
