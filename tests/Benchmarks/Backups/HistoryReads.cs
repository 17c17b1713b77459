using System.Diagnostics;
using Store.Backup.Catalog;
using Store.Backup.Queries;
using Store.Backup.Restore;
using Store.Backup.Scratch;
using Store.Backup.Simulation;
using Store.Protocol.History;
using Store.State.EtcdFormat;
using Testing.State;

namespace Benchmarks;

/// <summary>Measures how soon a new process gets data from the backups of <see cref="SteadyWrites"/>.</summary>
sealed class HistoryReads(SimulatedCluster cluster, EarlierContent content, RatioTable table, CancellationToken stop)
{
    /// <summary>The default of <see cref="ChangesRequest.Limit"/>.</summary>
    const int Limit = 1_000;

    static readonly TimeSpan Latency = TimeSpan.FromMilliseconds(30);

    readonly ScratchSpace scratch = new(cluster.Options.ScratchDirectory);

    /// <summary>Measures a restore until its first row, and lets it finish to check its revision.</summary>
    public async Task MeasureRestoreAsync(string name, RecoveryTarget target, long revision)
    {
        using var connection = Connect();
        var watch = Stopwatch.StartNew();
        var catalog = new BackupCatalog(connection, cluster.OwnerKey);
        var backups = await catalog.ExpandAsync(await catalog.ReadAsync("", stop), target, stop);
        var plan = RecoveryPlanner.Find(backups, cluster: null, target);
        using var unpacked = await UnpackedBackups.OpenAsync(plan, new(connection, cluster.OwnerKey), scratch, stop);
        var backend = unpacked.Backend;
        var restored = await Task.Run(
            () =>
                StateRestore.Run(
                    bucket => bucket == BucketChunk.Rows ? backend.Read(bucket).Select(NoteRow) : backend.Read(bucket),
                    new(0, MarkCompacted: false) { FormerLeases = backend.FormerLeases },
                    new MemoryEngine(forgets: false)
                ),
            stop
        );
        if (restored.Revision.Value != revision)
            throw new IOException($"the restore has reached revision {restored.Revision} instead of {revision}");

        BackendPair NoteRow(BackendPair row)
        {
            if (watch.IsRunning)
                Report($"restore to {name}, until the first row", watch);
            return row;
        }
    }

    /// <summary>Measures a list of one key's changes since a time, and checks their revisions and times.</summary>
    /// <param name="key">An index into <see cref="SteadyWrites.Periods"/>.</param>
    /// <param name="since">The seconds since the first put at which the list starts.</param>
    /// <param name="until">The seconds at which it ends.</param>
    public async Task MeasureChangesAsync(int key, int since, int until)
    {
        using var connection = Connect();
        var watch = Stopwatch.StartNew();
        var catalog = new BackupCatalog(connection, cluster.OwnerKey);
        var backups = await catalog.ReadAsync("", stop);
        var reader = new BackupHistoryReader(backups, catalog, new(connection, cluster.OwnerKey), scratch);
        var request = new ChangesRequest
        {
            Key = SteadyWrites.Keys[key],
            Since = new() { TimeMs = content.TimeAt(since).ToUnixTimeMilliseconds() },
            Before = new() { Revision = SteadyWrites.RevisionAt(until) + 1 },
            Limit = Limit,
        };
        var found = await reader
            .ChangesAsync(request, stop)
            .SelectMany(response => response.Changes.Changes)
            .Select(change => (change.Position.Revision, change.TimeMs))
            .ToListAsync(stop);
        var period = SteadyWrites.Periods[key];
        Report($"{found.Count:N0} changes of a key that changes every {period:N0} s", watch);
        var expected = Enumerable
            .Range(since, until - since)
            .Where(second => second % period == 0)
            .Reverse()
            .Take(Limit)
            .Select(second =>
                (SteadyWrites.RevisionAt(second) + 1 + key, content.TimeAt(second + 1).ToUnixTimeMilliseconds())
            );
        if (!found.SequenceEqual(expected))
            throw new IOException("the query has returned other changes than those that were written");
    }

    SimulatedBucket.Connection Connect()
    {
        (cluster.Bucket.Requests, cluster.Bucket.DownloadedBytes) = (default, 0);
        var connection = cluster.Bucket.Connect();
        connection.Latency = Latency;
        return connection;
    }

    void Report(string name, Stopwatch watch)
    {
        watch.Stop();
        var (requests, megabytes) = (cluster.Bucket.Requests, cluster.Bucket.DownloadedBytes / 1e6);
        table.AddLimited(
            $"history: {name} ({requests.Lists + requests.Gets:N0} requests, {megabytes:N0} MB)",
            watch.Elapsed.TotalSeconds,
            "s",
            Goal.AtMost(5)
        );
    }
}
