using Store.Backup.Backups;
using Store.Backup.Format;
using Store.Backup.Simulation;
using Store.Backup.Targets;
using Store.Protocol;
using Store.State.EtcdFormat;
using Store.Telemetry.Throttling;

namespace Benchmarks;

/// <summary>
/// Writes the backups of <see cref="SteadyWrites"/> in the form in which agents leave them, which is much faster than
/// running the agents. All times are seconds since the first put.
/// </summary>
sealed class EarlierBackups
{
    /// <summary>The time of the first full backup, by which every key exists.</summary>
    public const int Start = 600;

    /// <summary>How much of the log the agent merges into one backup of the catalog.</summary>
    public const int MergedSeconds = 2_400;

    /// <summary>The time in which the puts reach the replay bound of a small database, which is 256 MiB.</summary>
    const int FullSeconds = 5_360;

    const int IntervalSeconds = 2;

    /// <summary>The original backups that the agent merges within the log.</summary>
    const int RunLength = 32;

    readonly SimulatedCluster cluster;
    readonly EarlierContent content;
    readonly IBackupTarget target;
    readonly BackupWriter writer;
    readonly string history;
    readonly uint lastChecksum;
    long sequence;

    sealed record Pending(Manifest Draft, Func<IEnumerable<BackendBucket>> Content);

    /// <param name="cluster">Its state must be the one at the end of the backups.</param>
    public EarlierBackups(SimulatedCluster cluster, EarlierContent content, IBackupTarget target)
    {
        (this.cluster, this.content, this.target) = (cluster, content, target);
        writer = new(target, new(target, cluster.OwnerKey), cluster.OwnerKey);
        history = IdOf(BackupKind.Full, Start);
        using var view = cluster.Machine.View.Pin();
        lastChecksum = view.RevisionChecksum(view.View.Revision);
    }

    /// <summary>Writes the backups up to a time, and sets the cluster's clock to it.</summary>
    /// <param name="split">How many merged backups to write in place of each one.</param>
    public Task WriteAsync(int end, int split, CancellationToken stop) =>
        Parallel.ForEachAsync(Backups(end, split), stop, async (backup, token) =>
        {
            var chunks = BucketChunk.Encode(backup.Content()).ToAsyncEnumerable();
            await writer.WriteAsync(backup.Draft, chunks, TokenBucket.Unlimited, token);
            if (!backup.Draft.IsFull)
                await AddDeleteMarkersAsync(backup.Draft, token);
        });

    IEnumerable<Pending> Backups(int end, int split)
    {
        var writes = new SteadyWrites();
        writes.Skip(Start);
        yield return Full(writes.State(), Start);
        List<SteadyWrites.Put> puts = [];
        List<int> states = [];
        for (var second = Start + IntervalSeconds; second <= end; second += IntervalSeconds)
        {
            cluster.Clock.SetUtcNow(content.TimeAt(second));
            for (var i = 0; i < IntervalSeconds * SteadyWrites.PerSecond; i++)
                puts.Add(writes.Next());
            states.Add(second);
            if (states.Count * IntervalSeconds * split >= MergedSeconds || second == end)
            {
                yield return Merged(puts, states);
                (puts, states) = (new(puts.Count), []);
            }
            if ((second - Start) % FullSeconds == 0)
                yield return Full(writes.State(), second);
        }
    }

    Pending Full(List<SteadyWrites.Put> state, int second)
    {
        sequence++;
        var draft = Draft(BackupKind.Full, second);
        return new(draft with { Previous = second == Start ? null : draft.To }, () => content.Full(state, second));
    }

    Pending Merged(List<SteadyWrites.Put> puts, List<int> states)
    {
        var from = states[0] - IntervalSeconds;
        var draft = Draft(BackupKind.Incremental, states[^1]) with
        {
            From = SteadyWrites.RevisionAt(from),
            FromIndex = SteadyWrites.IndexAt(from),
            Level = 2,
            Points = [.. states.Select(second => PointAt(second) with { AppliedIndex = SteadyWrites.IndexAt(second) })],
        };
        return new(draft, () => content.Merged(puts, from, states));
    }

    /// <summary>Leaves the markers of a merged backup's sources in the log.</summary>
    async Task AddDeleteMarkersAsync(Manifest merged, CancellationToken stop)
    {
        foreach (
            var (i, start) in merged.Points.SkipLast(1).Select(point => point.Position).Prepend(merged.Start).Index()
        )
        {
            var slot = LogName.Before(merged.DirectoryPath, history, start);
            await AddDeleteMarkerAsync(slot + "next", stop);
            if (i % RunLength == RunLength - 1)
                await AddDeleteMarkerAsync(slot + "merged", stop);
        }
    }

    async Task AddDeleteMarkerAsync(string name, CancellationToken stop)
    {
        await target.PutAsync(name, ReadOnlyMemory<byte>.Empty, stop);
        await target.DeleteAsync(name, stop);
    }

    RecoveryPoint PointAt(int second) => new(SteadyWrites.RevisionAt(second), content.TimeAt(second));

    string IdOf(BackupKind kind, int second) => BackupName.NewId(content.TimeAt(second), (uint)kind);

    Manifest Draft(BackupKind kind, int second) =>
        new()
        {
            FeatureLevel = FeatureLevels.Newest,
            Id = IdOf(kind, second),
            History = history,
            Sequence = sequence,
            Kind = kind,
            ClusterId = BackupName.FormatId(SimulatedMember.ClusterId),
            Incarnation = BackupName.FormatId(SimulatedMember.Incarnation),
            MemberId = BackupName.FormatId(1),
            From = 0,
            To = SteadyWrites.RevisionAt(second),
            Compacted = EarlierContent.CompactedAt(second),
            AppliedIndex = SteadyWrites.IndexAt(second),
            // The agents compare only the last backup with their members.
            RevisionChecksum = lastChecksum,
            Points = [PointAt(second)],
            PlainBytes = 0,
            Parts = [],
            Version = "simulated",
        };
}
