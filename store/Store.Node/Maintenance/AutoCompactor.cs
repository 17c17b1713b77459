using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Store.Node.Configuration;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.State;
using Store.Telemetry.Logging;

namespace Store.Node.Maintenance;

/// <summary>
/// `--auto-compaction-mode`: keeps so much history, by time or by number of revisions, and less if that does not fit
/// into memory. Each member runs it; only the leader acts.
/// </summary>
/// <param name="describe">Returns etcd's text for an error.</param>
public sealed class AutoCompactor(
    NodeOptions options,
    INode loop,
    Func<StoreError, string> describe,
    TimeProvider time,
    ILogger logger
)
{
    static readonly TimeSpan RevisionInterval = TimeSpan.FromMinutes(5);
    static readonly TimeSpan PressureInterval = TimeSpan.FromMilliseconds(100);
    static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <summary>Until cancelled.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        if (options.AutoCompactionMode == AutoCompactionMode.Off)
            return;
        try
        {
            await Task.WhenAll(KeepRetentionAsync(cancellationToken), RelieveMemoryAsync(cancellationToken));
        }
        catch (OperationCanceledException) { }
    }

    async Task RelieveMemoryAsync(CancellationToken cancellationToken)
    {
        using var timer = new PeriodicTimer(PressureInterval, time);
        var hasWarned = false;
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            if (!loop.IsLeader || StatePressure.CompactionTarget(loop.View, options.Memory.State) is not { } target)
                continue;
            if (!hasWarned)
                MaintenanceLog.CompactingEarly(logger, options.Memory.State);
            hasWarned = true;
            if (!await CompactAsync(target))
                await Task.Delay(RetryDelay, time, cancellationToken);
        }
    }

    async Task KeepRetentionAsync(CancellationToken cancellationToken)
    {
        var samples = new RevisionSamples(options.AutoCompactionPeriod);
        var interval = options.AutoCompactionMode == AutoCompactionMode.Revision ? RevisionInterval : samples.Interval;
        samples.Add(loop.View.Revision);
        using var timer = new PeriodicTimer(interval, time);
        var done = Revision.None;
        while (await timer.WaitForNextTickAsync(cancellationToken))
        {
            var current = loop.View.Revision;
            var target =
                options.AutoCompactionMode == AutoCompactionMode.Revision
                    ? new Revision(current.Value - options.AutoCompactionRevisions)
                    : samples.Add(current);
            if (target <= done || target.Value <= 0 || loop.Status.Role != RaftRole.Leader)
                continue;
            if (!await CompactAsync(target))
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
        // Somebody else may have compacted as far already: just as good.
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
/// Revisions by age. With a period of an hour a sample is taken each six minutes (a tenth), and once eleven are there
/// the oldest, an hour old, may be compacted. Periods over an hour sample by the hour's tenth too. Between two
/// compactions there are ten samples: clients that come back late find the period and up to an hour more. All as in
/// etcd.
/// </summary>
sealed class RevisionSamples
{
    const int SamplesPerInterval = 10;

    readonly Queue<Revision> samples = new();
    readonly int kept;
    int sinceCompaction = SamplesPerInterval;

    public RevisionSamples(TimeSpan period)
    {
        var span = period < TimeSpan.FromHours(1) ? period : TimeSpan.FromHours(1);
        Interval = span / SamplesPerInterval;
        if (Interval <= TimeSpan.Zero)
            Interval = TimeSpan.FromMilliseconds(1);
        kept = (int)Math.Max(1, period / Interval);
    }

    public TimeSpan Interval { get; }

    /// <summary>The revision of one period ago; None while there is no such history, or the last compaction is too
    /// new.</summary>
    public Revision Add(Revision now)
    {
        samples.Enqueue(now);
        sinceCompaction++;
        if (samples.Count <= kept)
            return Revision.None;
        var oldest = samples.Dequeue();
        return sinceCompaction < SamplesPerInterval ? Revision.None : oldest;
    }

    public void Compacted() => sinceCompaction = 0;
}
