using System.Runtime.CompilerServices;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.Rpc.Security;
using Store.State.Auth;
using Store.State.Links;
using Store.State.Mvcc;
using Store.Storage.Import;
using Store.Telemetry.Throttling;

namespace Store.Replication.Sources;

/// <summary>What receives the data of an <see cref="EtcdSource"/>.</summary>
public enum EtcdTarget
{
    /// <summary>A tenant, which gets only the keys and leases, with new revisions.</summary>
    Tenant,

    /// <summary>A data directory that never outlives the source. It gets etcd's users and revisions too.</summary>
    Migration,

    /// <summary>A running cluster, which gets the same data as a migration.</summary>
    Shadow,
}

/// <summary>
/// A running etcd cluster: the copy is a snapshot, the changes come from a watch, and the fence is an alarm.
/// </summary>
/// <param name="snapshotPath">The temporary file for etcd's snapshot.</param>
/// <param name="copiedUsers">The users that the target already has, if any.</param>
public sealed class EtcdSource(EtcdClient etcd, string snapshotPath, EtcdTarget target, AuthView? copiedUsers = null)
    : IChangeSource
{
    static readonly Version MinimumVersion = new(3, 4);

    readonly EtcdWatch watch = new(etcd);
    readonly EtcdLeases leases = new(etcd);
    readonly EtcdDigest digest = new(etcd, withModRevision: target != EtcdTarget.Tenant);
    readonly EtcdUsers users = new(etcd, snapshotPath, (copiedUsers?.Enabled ?? false, copiedUsers?.Revision ?? 0))
    {
        AreServed = target == EtcdTarget.Shadow,
    };

    /// <summary>
    /// Combined with etcd's cluster ID to form the epoch ID. A migrated cluster keeps that ID as its identity, and
    /// unrelated etcd clusters that were started with the same flags must not result in related clusters.
    /// </summary>
    readonly ulong salt = target == EtcdTarget.Migration ? (ulong)Random.Shared.NextInt64() : 0;

    bool isFenced;
    long compacted = Revision.Initial.Value;

    /// <summary>Occurs when the source must be copied again, with the reason.</summary>
    public event Action<string>? Interrupted;

    public event Action? Fenced;

    /// <summary>The latest row with which etcdutl has bumped the revision of the copied data, if any.</summary>
    public RowId? Bump { get; private set; }

    /// <summary>Limits the rate in bytes of snapshots and comparisons, unless writes wait for them.</summary>
    public TokenBucket Throttle
    {
        get => isFenced ? TokenBucket.Unlimited : field;
        init;
    } = TokenBucket.Unlimited;

    /// <summary>The epochs of a shadow whose copy a migration continues. They replace the derived one.</summary>
    public IReadOnlyList<Epoch> Epochs { get; init; } = [];

    /// <summary>The pod in which the target runs, if any.</summary>
    public PodIdentity? Pod { get; init; }

    /// <inheritdoc cref="ShadowOptions.WouldDropCertificates"/>
    public bool WouldDropCertificates { get; init; }

    bool IsWhole => target != EtcdTarget.Tenant;

    public async Task<SourceInfo> DescribeAsync(DescribeRequest request, CancellationToken cancellationToken)
    {
        // Counting all keys verifies that the user may read them.
        var all = new RangeRequest
        {
            Key = EtcdClient.Zero,
            RangeEnd = EtcdClient.Zero,
            CountOnly = true,
        };
        var header = (await etcd.RangeAsync(all, cancellationToken)).Header;
        // The status is read last, so that its log index covers the revision.
        var status = await etcd.StatusAsync(cancellationToken);
        if (Version.TryParse(status.Version.Split('-')[0], out var version) && version < MinimumVersion)
            throw new ReplicationException(
                ProblemReason.Failed,
                $"etcd version {status.Version} is not supported; upgrade to {MinimumVersion} or later first"
            );
        var info = new SourceInfo
        {
            Epochs = { Epochs is [] ? [new Epoch { Id = header.ClusterId ^ salt }] : Epochs },
            Incarnation = header.ClusterId,
            Revision = header.Revision,
            Bytes = status.DbSizeInUse,
            SnapshotBytes = status.DbSize,
            LogIndex = status.RaftIndex,
            FeatureLevel = FeatureLevels.Oldest,
        };
        if (target == EtcdTarget.Shadow)
            await DescribeHistoryAsync(info, request.ChecksumRevision, cancellationToken);
        return info;
    }

    public async IAsyncEnumerable<ChangeBatch> CopyAsync(
        SourceIdentity identity,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        compacted = Revision.Initial.Value;
        await users.WaitForFileAsync(cancellationToken);
        await RevisionAsync(identity, cancellationToken);
        try
        {
            await etcd.SaveAsync(snapshotPath, Throttle, cancellationToken);
            using var snapshot = SnapshotArchive.Open(snapshotPath, HashCheck.Required);
            var auth = IsWhole ? users.ReadCopy(snapshot) : null;
            foreach (var batch in BackendChanges.Read(snapshot.Read, auth, id => Bump = id))
            {
                if (batch.HasAllLeases)
                    leases.Reset(batch.Leases);
                yield return batch;
            }
        }
        finally
        {
            if (File.Exists(snapshotPath))
                File.Delete(snapshotPath);
        }
    }

    public async Task<PullResponse?> PullAsync(PullRequest request, CancellationToken cancellationToken)
    {
        // The leases are listed first, so that the changes include the deletion of a missing lease's keys.
        var listed = request.WithMetadata
            ? await etcd.LeasesAsync(isFenced ? null : request.AfterRevision, cancellationToken)
            : null;
        // Each linearizable read waits for any stall of etcd, so these two are sent together.
        var revision = RevisionAsync(request.Identity, cancellationToken);
        var hasHistory =
            IsWhole && request.WithMetadata ? IsReadableAsync(compacted, cancellationToken) : Task.FromResult(true);
        await Task.WhenAll(revision, hasHistory);
        var latest = await revision;
        if (latest < request.AfterRevision)
            return Interrupt($"etcd went back to revision {latest}");
        if (await watch.ReadAsync(request.AfterRevision, latest, cancellationToken) is not { } read)
            return Interrupt(watch.Interruption);
        var isCurrent = read.Revision >= latest;
        var response = new PullResponse
        {
            Batch = new() { Changes = read.Changes, Revision = read.Revision },
            SourceRevision = Math.Max(latest, read.Revision),
            LeaseDigest = request.LeaseDigest,
        };
        // etcd does not record when a revision was written, so only the age of the latest one is known.
        if (isCurrent)
        {
            response.RevisionTimeMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
            response.StalenessMs = 0;
        }
        await AddLeasesAsync(response, read.Leases, isCurrent ? listed : null, cancellationToken);
        if (IsWhole)
            await AddUsersAsync(response, request.AuthVersion, cancellationToken);
        if (!await hasHistory)
            await FindCompactionAsync(Math.Min(latest, read.Revision), cancellationToken);
        if (IsWhole && request.WithMetadata && compacted > Revision.Initial.Value)
            response.Batch.CompactionPoints.Add(new RevisionSegment { Revision = compacted });
        return response;
    }

    public Task<ContentDigest> DigestAsync(DigestRequest request, CancellationToken cancellationToken) =>
        digest.ComputeAsync(request, Throttle, cancellationToken);

    public async Task<IReadOnlyList<string>> MemberUrlsAsync(CancellationToken cancellationToken) =>
        [
            .. (await etcd.MembersAsync(cancellationToken))
                .Members.SelectMany(member => member.ClientURLs)
                .Order(StringComparer.Ordinal),
        ];

    public async Task<Problem?> FindObstacleAsync(CancellationToken cancellationToken)
    {
        if (Pod is not null && await Pod.IsStoredInAsync(etcd, cancellationToken))
            return Problems.Of(
                ProblemReason.Failed,
                "etcd backs the Kubernetes cluster that runs this shadow, which the switchover would make read-only;"
                    + " run 'store kubeadm migrate' or 'store migrate' on the etcd nodes instead"
            );
        return WouldDropCertificates && await CertificateProbe.RequiresAsync(etcd.Current.Options, cancellationToken)
            ? Problems.Of(
                ProblemReason.Failed,
                "etcd requires client certificates, but this cluster would accept clients without one; require them on"
                    + $" all client URLs (with the operator, use the TLS mode Mutual), or set --{CopyGate.OpenFlag}"
            )
            : null;
    }

    /// <summary>
    /// A running cluster fails to fence etcd if another CORRUPT alarm is active, so that two cannot both take over.
    /// </summary>
    public async Task<bool> FenceAsync(FenceRequest request, CancellationToken cancellationToken)
    {
        await RevisionAsync(request.Identity, cancellationToken);
        var owner = OwnerOf(request.Attempt);
        await etcd.AlarmAsync(EtcdClient.FreezeRequest(true, owner), cancellationToken);
        if (!isFenced)
            Fenced?.Invoke();
        isFenced = true;
        return target == EtcdTarget.Migration
            || !(await etcd.AlarmAsync(new(), cancellationToken)).Alarms.Any(alarm =>
                alarm.Alarm == AlarmType.Corrupt && alarm.MemberID != owner
            );
    }

    public async Task UnfenceAsync(UnfenceRequest request, CancellationToken cancellationToken)
    {
        await etcd.AlarmAsync(EtcdClient.FreezeRequest(false, OwnerOf(request.Attempt)), cancellationToken);
        isFenced = false;
    }

    public void Dispose()
    {
        users.Dispose();
        watch.Dispose();
        etcd.Dispose();
    }

    /// <summary>
    /// A migration gets a new link whenever it is restarted, and must still be able to clear its alarm.
    /// </summary>
    ulong OwnerOf(Attempt attempt) => target == EtcdTarget.Migration ? 0 : attempt.Link;

    async Task<long> RevisionAsync(SourceIdentity identity, CancellationToken cancellationToken) =>
        await etcd.HeaderAsync(cancellationToken) is var header && header.ClusterId == identity.Incarnation
            ? header.Revision
            : throw ReplicationException.Outdated($"the response came from another etcd cluster, {header.ClusterId:x}");

    /// <summary>A compaction at a revision removes some of its changes, so its checksum is then unknown.</summary>
    async Task DescribeHistoryAsync(SourceInfo info, long revision, CancellationToken cancellationToken)
    {
        await FindCompactionAsync(info.Revision, cancellationToken);
        info.OldestRevision = compacted;
        if (await etcd.AuthVersionAsync(cancellationToken) is var (isEnabled, authRevision))
            info.AuthVersion = AuthView.VersionOf(authRevision, isEnabled);
        if (
            revision > compacted
            && revision <= info.Revision
            && await watch.ChecksumAsync(revision, cancellationToken) is { } checksum
        )
            info.Checksum = checksum;
    }

    async Task AddUsersAsync(PullResponse response, ulong sentVersion, CancellationToken cancellationToken)
    {
        await users.UpdateAsync(isFenced, Throttle, cancellationToken);
        if (users.Changed is not { } changed)
            return;
        response.AuthVersion = AuthView.VersionOf(changed.Revision, changed.Enabled);
        if (response.AuthVersion != sentVersion)
            response.Batch.Auth = changed;
    }

    /// <param name="listed">All of etcd's leases, if the target can remove the others.</param>
    async Task AddLeasesAsync(
        PullResponse response,
        IReadOnlySet<long> used,
        List<long>? listed,
        CancellationToken cancellationToken
    )
    {
        var all = listed?.Union(used).ToHashSet();
        var known =
            all is not null ? EtcdLeases.DigestOf(all)
            : used.Count > 0 ? 0
            : response.LeaseDigest;
        var batch = response.Batch;
        batch.HasAllLeases = all is not null && known != response.LeaseDigest;
        response.LeaseDigest = known;
        batch.Leases.Add(await leases.FindAsync(batch.HasAllLeases ? all! : used, cancellationToken));
        if (batch.HasAllLeases)
            leases.Reset(batch.Leases);
    }

    /// <summary>
    /// No cheap call returns etcd's compaction point, so a binary search finds the oldest revision that can be read.
    /// </summary>
    async Task FindCompactionAsync(long latest, CancellationToken cancellationToken)
    {
        for (var (probe, readable) = (compacted, latest); compacted < readable; probe = (compacted + readable) / 2)
        {
            if (await IsReadableAsync(probe, cancellationToken))
                readable = probe;
            else
                compacted = probe + 1;
        }
    }

    async Task<bool> IsReadableAsync(long revision, CancellationToken cancellationToken)
    {
        var range = new RangeRequest
        {
            Key = EtcdClient.Zero,
            CountOnly = true,
            Revision = revision,
        };
        return await etcd.TryRangeAsync(range, cancellationToken) is not null;
    }

    PullResponse? Interrupt(string reason)
    {
        Interrupted?.Invoke(reason);
        return null;
    }
}
