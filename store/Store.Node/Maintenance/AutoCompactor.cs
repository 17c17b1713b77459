using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Store.Node.Configuration;
using Store.Node.Loop;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft.Hosting;
using Store.State;
using Store.State.Mvcc;

namespace Store.Node.Maintenance;

/// <summary>
/// Implements <c>--auto-compaction-mode</c>. It raises the compaction points of all keys by age or by number of
/// revisions. It runs on every member, but only the leader proposes compactions.
/// </summary>
/// <param name="describe">Returns etcd's message for an error.</param>
public sealed class AutoCompactor(
    NodeOptions options,
    INode loop,
    Func<StoreError, string> describe,
    TimeProvider time,
    ILogger logger
)
{
    static readonly TimeSpan RevisionInterval = TimeSpan.FromMinutes(5);

    /// <summary>Runs until <paramref name="cancellationToken"/> is canceled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (options.AutoCompactionMode == AutoCompactionMode.Off)
            return;
        try
        {
            await EnforceRetentionAsync(cancellationToken);
        }
        catch (OperationCanceledException) { }
    }

    async Task EnforceRetentionAsync(CancellationToken cancellationToken)
    {
        var samples = new RevisionSamples(options.AutoCompactionPeriod);
        var interval = options.AutoCompactionMode == AutoCompactionMode.Revision ? RevisionInterval : samples.Interval;
        samples.Add(loop.View.Revision);
        using var timer = new PeriodicTimer(interval, time);
        var done = Revision.None;
        var generation = loop.View.Replication.Record.Generation;
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            var view = loop.View;
            var current = view.Revision;
            var replication = view.Replication;
            if (replication.Record.Generation != generation)
            {
                samples = new(options.AutoCompactionPeriod);
                done = Revision.None;
                generation = replication.Record.Generation;
            }
            var target =
                options.AutoCompactionMode == AutoCompactionMode.Revision
                    ? replication.RevisionBefore(current, options.AutoCompactionRevisions)
                    : samples.Add(current);
            if (target <= done || target.Value <= 0 || loop.Status.Role != RaftRole.Leader)
                continue;
            // A standby takes its compaction points from its source.
            if (!loop.View.ClusterKeyspace.ServesWrites || !await CompactAsync(target))
                continue;
            done = target;
            samples.Compacted();
        }
    }

    async Task<bool> CompactAsync(Revision target)
    {
        var mode = options.AutoCompactionMode.ToString().ToLowerInvariant();
        MaintenanceLog.CompactionStarting(logger, mode, target.Value);
        var started = Stopwatch.GetTimestamp();
        var reply = await loop.ProposeAsync(
            new Command { Compaction = new CompactionRequest { Revision = target.Value } }
        );
        var error = reply.Error != StoreError.None ? reply.Error : reply.Result!.Error;
        // If a client has already compacted to this revision, the compaction counts as successful.
        if (error is StoreError.None or StoreError.Compacted)
        {
            var took = GoDuration.Format(Stopwatch.GetElapsedTime(started));
            MaintenanceLog.CompactionCompleted(logger, mode, target.Value, took);
            return true;
        }

        MaintenanceLog.CompactionFailed(logger, mode, target.Value, describe(error));
        return false;
    }
}

/// <summary>
/// Samples the current revision at regular intervals to determine which revision was current one retention period ago,
/// as etcd does. With a period of one hour, a sample is taken every six minutes (a tenth of the period). Once there are
/// eleven samples, the oldest sample is an hour old, and the history before it can be compacted. Longer periods are
/// also sampled every six minutes. Compaction runs once every ten samples, so the store keeps the full retention period
/// plus up to one more hour of history.
/// </summary>
sealed class RevisionSamples
{
    const int SamplesPerInterval = 10;

    readonly Queue<Revision> samples = new();
    readonly int retainedSamples;
    int sinceCompaction = SamplesPerInterval;

    public RevisionSamples(TimeSpan period)
    {
        var span = period < TimeSpan.FromHours(1) ? period : TimeSpan.FromHours(1);
        Interval = span / SamplesPerInterval;
        if (Interval <= TimeSpan.Zero)
            Interval = TimeSpan.FromMilliseconds(1);
        retainedSamples = (int)Math.Max(1, period / Interval);
    }

    public TimeSpan Interval { get; }

    /// <summary>
    /// Records a sample and returns the revision that was current one retention period ago. Returns
    /// <see cref="Revision.None"/> if there is not enough history yet or the last compaction is too recent.
    /// </summary>
    public Revision Add(Revision now)
    {
        samples.Enqueue(now);
        sinceCompaction++;
        if (samples.Count <= retainedSamples)
            return Revision.None;
        var oldest = samples.Dequeue();
        return sinceCompaction < SamplesPerInterval ? Revision.None : oldest;
    }

    public void Compacted() => sinceCompaction = 0;
}
