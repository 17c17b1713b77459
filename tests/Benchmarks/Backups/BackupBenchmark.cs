namespace Benchmarks;

/// <summary>
/// Measures full backups and restores without TLS. The agents have their default settings, a directory and a key.
/// </summary>
static class BackupBenchmark
{
    public static async Task<string> RunAsync(Options options, CancellationToken stop)
    {
        options = options with { Plaintext = true };
        var table = new RatioTable();
        var idle = new IdleBackups(options, table, stop);
        if (options.BackupParts.Contains(BackupPart.Pods) || options.BackupParts.Contains(BackupPart.Large))
            await idle.MeasurePodsAsync();
        if (options.BackupParts.Contains(BackupPart.Keys))
            await idle.MeasureKeysAsync();
        if (options.BackupParts.Contains(BackupPart.Window) || options.BackupParts.Contains(BackupPart.Latency))
            await LoadedBackups.MeasureAsync(options, table, stop);
        if (!options.BackupParts.Contains(BackupPart.History))
            return table.Render();
        await HistoryBackups.MeasureAsync(options, table, stop);
        return $"{table.Render()}\n{HistoryBackups.Method}\n";
    }
}

/// <summary>The parts of <see cref="BackupBenchmark"/>.</summary>
enum BackupPart
{
    Pods,
    Keys,
    Large,
    Window,
    Latency,
    History,
}
