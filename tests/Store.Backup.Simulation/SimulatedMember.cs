using Store.Backup.Backups;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Protocol;
using Store.Protocol.Backup;
using Store.State.EtcdFormat;
using Store.State.Views;

namespace Store.Backup.Simulation;

/// <summary>A member of a <see cref="SimulatedCluster"/>. All members serve the same state machine.</summary>
sealed class SimulatedMember(SimulatedCluster cluster, ulong id) : IMember
{
    public const ulong ClusterId = 0xaa,
        Incarnation = 0x11;

    /// <summary>The full snapshot that is being sent, and the time at which it will end.</summary>
    public (TaskCompletionSource Sent, DateTimeOffset At)? SlowSnapshot { get; set; }

    public Task<MemberStatus> StatusAsync(CancellationToken cancellationToken) => Task.FromResult(StatusOf(id));

    public Task<IReadOnlyList<MemberStatus>> AllStatusesAsync(CancellationToken cancellationToken) =>
        Task.FromResult<IReadOnlyList<MemberStatus>>([.. cluster.Agents.Select(agent => StatusOf(agent.MemberId))]);

    public Task<SnapshotStream?> CopyAsync(CopyRequest request, CancellationToken cancellationToken)
    {
        var (view, after) = (cluster.Machine.View, request.AfterRevision);
        var hasBase = after <= view.Revision.Value && (after == 0 || after >= view.HistoryFloors.Highest);
        if (!hasBase && !request.Full)
            return Task.FromResult<SnapshotStream?>(null);
        var pinned = view.Pin();
        var header = HeaderOf(pinned);
        if (hasBase)
            header.AfterChecksum = pinned.RevisionChecksum(new(after));
        var buckets = EtcdBackend.Buckets(pinned, new(request.Full ? 0 : after));
        var content = BucketChunk.Encode(buckets);
        if (cluster.FeatureLevel < FeatureLevels.StreamedBackups && !request.HeaderOnly)
        {
            using var image = new SnapshotImage(buckets, cancellationToken);
            content = [.. image.Read().Select(piece => new BucketChunk("", piece.ToArray()))];
            header.SizeBytes = image.Bytes;
        }
        var sent = Task.CompletedTask;
        if (request.Full)
        {
            cluster.FullSnapshots++;
            if (cluster.FullDuration > TimeSpan.Zero)
                sent = (SlowSnapshot = (new(), cluster.Now + cluster.FullDuration)).Value.Sent.Task;
        }
        return Task.FromResult<SnapshotStream?>(new(header, SendAsync(), pinned));

        async IAsyncEnumerable<BucketChunk> SendAsync()
        {
            await sent.WaitAsync(cancellationToken);
            foreach (var chunk in content)
                yield return chunk;
        }
    }

    public void Dispose() { }

    MemberStatus StatusOf(ulong member) =>
        new(
            BackupName.FormatId(ClusterId),
            member,
            cluster.Position.Revision,
            cluster.Position.AppliedIndex,
            HasLeader: true,
            IsLeader: member == cluster.Leader,
            IsLearner: false
        )
        {
            Incarnation = BackupName.FormatId(cluster.Incarnation),
            Ancestry = cluster.Ancestry,
            FeatureLevel = cluster.FeatureLevel,
        };

    CopyHeader HeaderOf(PinnedView pinned) =>
        new()
        {
            ClusterId = ClusterId,
            Incarnation = cluster.Incarnation,
            MemberId = id,
            AppliedIndex = cluster.EarlierEntries + pinned.View.Applied.Value,
            Revision = pinned.View.Revision.Value,
            CompactRevision = pinned.View.CompactionPoints.Highest,
            Checksum = pinned.RevisionChecksum(pinned.View.Revision),
            TimeMs = cluster.Now.ToUnixTimeMilliseconds(),
            FeatureLevel = cluster.FeatureLevel,
            Version = "simulated",
        };
}
