using Google.Protobuf;
using Store.Protocol;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.State.EtcdFormat;
using Store.State.Keyspaces;
using Store.State.Leases;
using Store.State.Mvcc;
using Store.State.Views;

namespace Store.State.Links;

/// <summary>Serves a target's requests from one pinned view of the source, which has no incomplete revision.</summary>
public sealed class ChangeReader
{
    /// <summary>The number of bytes of rows, including those of other tenants, after which a response ends.</summary>
    public const int DefaultPullBytes = 4 << 20;

    readonly PinnedView pinned;
    readonly Tenant? tenant;

    ChangeReader(PinnedView pinned, Tenant? tenant) => (this.pinned, this.tenant) = (pinned, tenant);

    StateView View => pinned.View;

    KeySpan Keys => tenant?.Keys ?? KeySpan.All;

    Keyspace Keyspace => tenant?.Keyspace ?? Keyspace.Whole;

    /// <summary>
    /// Describes the cluster or a tenant. The view may be incomplete. Can return <c>LinkNotFound</c> for a
    /// cluster, and for a tenant <c>NoLeader</c>, <c>NotPrimary</c>, <c>TenantNotFound</c> or <c>TenantBusy</c>.
    /// </summary>
    public static StoreError Describe(PinnedView pinned, DescribeRequest request, long nowMs, out SourceInfo info)
    {
        var view = pinned.View;
        info = SiteExchange.Describe(view, nowMs);
        if (request.Tenant.Length == 0)
        {
            if (ChecksumOf(pinned, request.ChecksumRevision) is { } checksum)
                info.Checksum = checksum;
            return view.Replication.Cluster is null ? StoreError.LinkNotFound : StoreError.None;
        }
        // A standby may lack the tenant's last writes before its fence.
        if (!view.Replication.OwnsEpoch)
            return StoreError.NotPrimary;
        if (view.Auth.Tenants.Find(request.Tenant) is not { } tenant)
            return StoreError.TenantNotFound;
        info.Bytes = view.UsageOf(tenant.Id).Bytes;
        info.Tenant = AuthStates.Of(view.Auth, tenant);
        info.IsTenantMoved = tenant.State == TenantState.Moved;
        return info.Epochs is not [.., { Id: not 0 }] ? StoreError.NoLeader
            : tenant.State is not (TenantState.Active or TenantState.Moved) ? StoreError.TenantBusy
            : StoreError.None;
    }

    /// <summary>Returns the checksum of a revision, or <c>null</c> if the view may lack some of its changes.</summary>
    public static uint? ChecksumOf(PinnedView pinned, long revision) =>
        revision > Math.Max(1, pinned.View.HistoryFloors.Highest) && revision <= pinned.View.CompleteRevision.Value
            ? pinned.RevisionChecksum(new(revision))
            : null;

    /// <summary>Returns the latest complete revision of a standby, and its checksum if it has one.</summary>
    public static (long Revision, uint? Checksum) LatestChecksum(StateView view)
    {
        if (view.Replication is not { Role: ClusterRole.Standby, IsCopying: false })
            return (0, null);
        using var pinned = view.Pin();
        var revision = pinned.View.CompleteRevision.Value;
        return (revision, ChecksumOf(pinned, revision));
    }

    /// <summary>Returns a reader, or <c>null</c> if the view is not of the source that the target expects.</summary>
    public static ChangeReader? Open(PinnedView pinned, SourceIdentity? identity)
    {
        var view = pinned.View;
        if (
            identity?.FeatureLevel != view.Cluster.FeatureLevel
            || view.Replication is not { OwnsEpoch: true, Epochs: [.., var epoch] }
        )
            return null;
        var tenant = view.Auth.Tenants.Find(identity.Tenant);
        // A detached cluster can no longer be fenced, so its former standbys must not appear healthy.
        var isOffered =
            identity.Tenant == 0
                ? view.Replication.Cluster is not null
                : tenant is { State: TenantState.Active or TenantState.Moved };
        return epoch.Id == identity.Epoch && isOffered ? new(pinned, tenant) : null;
    }

    /// <summary>Returns the content lazily, so the view must stay pinned during enumeration.</summary>
    public IEnumerable<ChangeBatch> Copy(int maxBytes = DefaultPullBytes)
    {
        var buckets = tenant is null ? EtcdBackend.Buckets(pinned) : TenantBackend.Buckets(pinned, tenant);
        return BackendChanges.Read(
            name => buckets.FirstOrDefault(each => each.Name == name)?.Pairs ?? [],
            Auth(),
            partBytes: PartBytesOf(maxBytes)
        );
    }

    /// <summary>Can return <c>Compacted</c> or <c>FutureRevision</c>.</summary>
    /// <param name="nowMs">The source's wall-clock time.</param>
    public StoreError Pull(PullRequest request, long nowMs, out PullResponse response, int maxBytes = DefaultPullBytes)
    {
        response = new() { SourceRevision = View.Revision.Value, SourceRole = View.Replication.Role };
        if (Check(request.AfterRevision) is not StoreError.None and var error)
            return error;
        if (request.Resume is { } resume && !IsPending(resume, request.AfterRevision))
            return StoreError.FutureRevision;
        (response.Batch, response.Resume) = ReadChanges(request, maxBytes, out var usesLeases);
        var batch = response.Batch;
        var isCurrent = batch.Revision == View.Revision.Value;
        // A lease that comes and goes between two lists leaves the digest as it was, but must be removed at the target.
        response.LeaseDigest = usesLeases ? 0 : request.LeaseDigest;
        response.AuthVersion = View.Auth.Version;
        if (request.AuthVersion != response.AuthVersion)
            batch.Auth = Auth();
        if (request.WithMetadata && isCurrent && response.LeaseDigest != View.LeaseDigest)
        {
            var leases = pinned.Leases.Where(lease => tenant is null || lease.Tenant == tenant.Id).Select(ForTarget);
            batch.Leases.Add([.. leases.ExceptBy(batch.Leases.Select(lease => lease.Id), lease => lease.Id)]);
            batch.HasAllLeases = true;
            response.LeaseDigest = View.LeaseDigest;
        }
        // The end of a tenant's restore changes its definition and its compaction point together.
        if (tenant is null && (request.WithMetadata || batch.Auth is not null))
        {
            batch.CompactionPoints.Add(View.CompactionPoints.ToMessage());
            batch.HistoryFloors.Add(View.HistoryFloors.ToMessage());
        }
        response.RevisionTimeMs = pinned.RevisionTimes.TimeOf(
            new(Math.Max(batch.Revision, request.AfterRevision)),
            nowMs
        ) ?? nowMs;
        response.StalenessMs = isCurrent ? 0 : Math.Max(0, nowMs - response.RevisionTimeMs);
        return StoreError.None;
    }

    /// <summary>Can return <c>Compacted</c> or <c>FutureRevision</c>.</summary>
    /// <param name="onPage">Called between pages of rows. It may wait, or throw to cancel.</param>
    public StoreError Digest(DigestRequest request, Action onPage, out ContentDigest digest)
    {
        var error = Check(request.Revision);
        digest =
            error == StoreError.None
                ? ContentHash.Of(pinned, tenant, request.Revision, request.AfterRevision, onPage)
                : new();
        return error;
    }

    internal static ReplicatedLease Of(LeaseInfo lease) =>
        new()
        {
            Id = lease.Id.Value,
            Ttl = lease.GrantedSeconds,
            Tenant = lease.Tenant,
        };

    StoreError Check(long revision) =>
        revision > View.Revision.Value ? StoreError.FutureRevision
        : revision < Math.Max(1, View.HistoryFloors.HighestIn(Keys)) ? StoreError.Compacted
        : StoreError.None;

    AuthState Auth() => tenant is null ? AuthStates.Of(View.Auth) : AuthStates.Of(View.Auth, tenant);

    bool IsPending(ChangePosition position, long after) =>
        position.Revision > after && position.Revision <= View.Revision.Value && position.Sub >= 0;

    /// <summary>Returns the size of a revision above which it may be divided. Version 0.1.0 needs it whole.</summary>
    int PartBytesOf(int maxBytes) =>
        View.Cluster.FeatureLevel >= FeatureLevels.LargeState ? maxBytes / 4 : int.MaxValue;

    /// <summary>
    /// Reads whole revisions or a part of one. A large revision always starts a batch, so the revisions before it are
    /// returned without it.
    /// </summary>
    /// <returns>The batch, and the position of the next part if there is one.</returns>
    (ChangeBatch, ChangePosition?) ReadChanges(PullRequest request, int maxBytes, out bool usesLeases)
    {
        var from = request.Resume is { } resume
            ? new RowId(new(resume.Revision), resume.Sub)
            : RowId.FirstOf(request.AfterRevision + 1);
        var changes = new ChangeCodec();
        var leases = new HashSet<long>(SeededHash.Comparer);
        var bytes = 0L;
        var last = request.Resume?.Revision ?? request.AfterRevision;
        // The state of the batch before the revision of the last row.
        var before = (Revision: request.AfterRevision, Bytes: 0L, ChangeBytes: 0);
        RowId? unread = null;
        foreach (var (id, row) in pinned.RowsFrom(from))
        {
            var isNextRevision = id.Main.Value > last;
            var isFull = bytes >= maxBytes;
            if (
                isNextRevision
                    ? isFull || request.Resume is not null
                    : isFull && bytes - before.Bytes >= PartBytesOf(maxBytes)
            )
            {
                unread = id;
                break;
            }
            if (isNextRevision)
                before = (last, bytes, changes.Bytes);
            bytes += row.Length;
            last = id.Main.Value;
            var fields = Row.Fields(row.Span);
            if (tenant is not null && !tenant.Keys.Contains(fields.Key))
                continue;
            changes.Add(new(id, Row.IsTombstone(row.Span), ForTarget(Row.KeyValue(row))));
            if (fields.Lease != 0)
                leases.Add(fields.Lease);
        }
        usesLeases = leases.Count > 0;
        var batch = new ChangeBatch
        {
            Changes = changes.Take(),
            Revision = unread is null ? View.Revision.Value : last,
            Leases = { leases.Select(id => pinned.FindLease(new(id))).OfType<LeaseInfo>().Select(ForTarget) },
            Part = request.Resume is null ? null : new() { IsLast = true },
        };
        if (unread is not { } next || next.Main.Value > last)
            return (batch, null);
        if (before.Bytes > 0)
        {
            batch.Changes = UnsafeByteOperations.UnsafeWrap(batch.Changes.Memory[..before.ChangeBytes]);
            batch.Revision = before.Revision;
            return (batch, null);
        }
        batch.Revision = 0;
        batch.Part = new() { IsFirst = request.Resume is null };
        return (batch, new ChangePosition { Revision = last, Sub = next.Sub });
    }

    ReadOnlyMemory<byte> ForTarget(ReadOnlyMemory<byte> stored)
    {
        if (Keyspace.IsIdentity)
            return stored;
        var translated = new byte[Keyspace.ClientSize(stored.Span)];
        Keyspace.WriteForClient(stored.Span, translated);
        return translated;
    }

    ReplicatedLease ForTarget(LeaseInfo lease) => new(Of(lease)) { Id = Keyspace.Lease(lease.Id.Value) };
}
