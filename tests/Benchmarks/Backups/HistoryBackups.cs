using System.Diagnostics;
using Google.Protobuf;
using Store.Backup.Catalog;
using Store.Backup.Simulation;
using Store.State.Time;

namespace Benchmarks;

/// <summary>
/// Measures what three agents with days of backups cost, and how soon those backups can be read. The members, the
/// bucket and the clock are simulated.
/// </summary>
sealed class HistoryBackups
{
    public const string Method = """
        The part history simulates 25 puts of 2 KB per second to a database of 20 MB. The earlier days are written
        directly, in the form in which agents leave them: merged backups with all their recovery points, states and
        timestamps, full backups at the replay bound, and delete markers. To fit in memory, their values are zeros,
        except in the blocks that have the queried changes. Storage counts all values as compressed 3:1, and omits
        deleted versions. Three real backup loops then continue the backups, and their requests are extrapolated to 30
        days at the prices of Amazon S3. They poll their members once a second instead of twice, and do not run the
        weekly verification. Each read starts with an empty cache, and each request takes 30 ms, whatever its size.
        """;

    const double DollarsPerGigabyte = 0.023;

    /// <summary>Covers the agents' start, in which they read every manifest.</summary>
    const int WarmUpSeconds = 120;

    /// <summary>The interval of Kubernetes' compactions.</summary>
    const int CompactionSeconds = 300;

    static readonly TimeSpan Month = TimeSpan.FromDays(30);

    readonly SimulatedCluster cluster;
    readonly SteadyWrites writes;
    readonly RatioTable table;
    readonly CancellationToken stop;

    /// <summary>The seconds since the first put.</summary>
    int second;

    HistoryBackups(
        SimulatedCluster cluster,
        SteadyWrites writes,
        int second,
        RatioTable table,
        CancellationToken stop
    ) => (this.cluster, this.writes, this.second, this.table, this.stop) = (cluster, writes, second, table, stop);

    public static async Task MeasureAsync(Options options, RatioTable table, CancellationToken stop)
    {
        var window = (int)TimeSpan.FromDays(options.BackupDays).TotalSeconds;
        // The further backups expire while the agents run.
        var end = EarlierBackups.Start + (window / EarlierBackups.MergedSeconds + 2) * EarlierBackups.MergedSeconds;
        var writes = new SteadyWrites();
        writes.Skip(end);
        var content = new EarlierContent(SimulatedCluster.Start, end + WarmUpSeconds + options.BackupMinutes * 60);
        await using var cluster = new SimulatedCluster(keys: KeyFiles.Symmetric)
        {
            Machine = content.Restore(writes.State(), end),
            EarlierEntries = SteadyWrites.IndexAt(end),
        };
        WorkloadBenchmark.Log($"history: writing {options.BackupDays} days of backups");
        using (var connection = cluster.Bucket.Connect())
            await new EarlierBackups(cluster, content, connection).WriteAsync(end, options.BackupSplit, stop);

        WorkloadBenchmark.Log($"history: running the agents for {options.BackupMinutes} simulated minutes");
        var run = new HistoryBackups(cluster, writes, end, table, stop);
        await run.MeasureAgentsAsync(TimeSpan.FromMinutes(options.BackupMinutes));

        var latest = RecoveryPlan.Newest((await cluster.ReadAsync()).Backups)!.Until;
        // The earlier backups have a recovery point at every even second.
        var middle = (end - window / 2) / 2 * 2;
        var reads = new HistoryReads(cluster, content, table, stop);
        await reads.MeasureRestoreAsync("the latest point", new RecoveryTarget.Latest(), latest);
        await reads.MeasureRestoreAsync(
            "a time in the middle",
            new RecoveryTarget.Time(content.TimeAt(middle)),
            SteadyWrites.RevisionAt(middle)
        );
        // The member itself has the changes since its last compaction.
        var until = Math.Min(run.second - CompactionSeconds, SteadyWrites.SecondOf(latest));
        foreach (var key in Enumerable.Range(0, SteadyWrites.Periods.Length))
            await reads.MeasureChangesAsync(key, since: (run.second - window) / 2 * 2, until);
    }

    async Task MeasureAgentsAsync(TimeSpan duration)
    {
        var before = await cluster.ReadAsync();
        await RunAsync(WarmUpSeconds);
        cluster.Bucket.Requests = default;
        var busy = await RunAsync((int)duration.TotalSeconds);
        var requests = cluster.Bucket.Requests;
        var after = await cluster.ReadAsync();
        if (
            cluster.Agents.Select(agent => agent.Status.LastFailure).FirstOrDefault(any => any is not null) is
            { } failure
        )
            throw new IOException($"an agent has failed: {failure.Message}");

        var expired = before.Backups.ExceptBy(after.Backups.Select(kept => kept.Id), backup => backup.Id).Count();
        table.AddText(
            "history: backups",
            $"{after.Backups.Count:N0}, of which {after.Backups.Count(backup => backup.IsFull):N0} full; the agents"
                + $" took {cluster.FullSnapshots} full and expired {expired}"
        );
        var minutes = duration.TotalMinutes;
        table.AddText(
            "history: requests per minute",
            $"{requests.Puts / minutes:N1} PUT, {requests.Lists / minutes:N1} LIST, {requests.Gets / minutes:N1} GET"
        );
        table.Add(
            "history: work of an agent per simulated second",
            busy / duration.TotalSeconds / cluster.Agents.Count
        );
        var log = after.Backups.Where(backup => backup.IsInLog).ToList();
        table.AddText(
            "history: compression of the agents' own backups",
            $"{(double)log.Sum(backup => backup.PlainBytes) / log.Sum(backup => backup.StoredBytes):N1}:1"
        );
        var omitted = after.Backups.Sum(backup => Math.Max(0, backup.PlainBytes / 3 - backup.StoredBytes));
        var gigabytes = (cluster.Bucket.Objects.Sum(stored => stored.Bytes) + omitted) / (double)(1 << 30);
        var (forRequests, forStorage) = (requests.Cost * (Month / duration), gigabytes * DollarsPerGigabyte);
        table.AddLimited(
            $"history: a month of requests (${forRequests:N2}) and of {gigabytes:N1} GiB (${forStorage:N2})",
            forRequests + forStorage,
            "dollars",
            Goal.AtMost(10)
        );
    }

    /// <summary>Writes for a number of seconds, and returns the real time that the agents took.</summary>
    async Task<TimeSpan> RunAsync(int seconds)
    {
        var busy = new Stopwatch();
        for (var end = second + seconds; second < end; second++)
        {
            stop.ThrowIfCancellationRequested();
            if (second % CompactionSeconds == 0)
            {
                cluster.Machine.Compact(SteadyWrites.RevisionAt(second - CompactionSeconds));
                cluster.Machine.CompactAll(maxRows: 1_000);
            }
            for (var i = 0; i < SteadyWrites.PerSecond; i++)
                Put(writes.Next());
            cluster.Machine.Run(new ClockReading(cluster.Now.AddSeconds(1).ToUnixTimeMilliseconds()).ToCommand());
            busy.Start();
            await cluster.TickAsync(TimeSpan.FromSeconds(1));
            busy.Stop();
        }
        return busy.Elapsed;
    }

    void Put(SteadyWrites.Put put)
    {
        var value = new byte[SteadyWrites.ValueBytes];
        SteadyWrites.WriteValue(put.Revision, value);
        cluster.Machine.Run(
            new()
            {
                Put = new() { Key = SteadyWrites.Keys[put.Key], Value = UnsafeByteOperations.UnsafeWrap(value) },
            }
        );
    }
}
