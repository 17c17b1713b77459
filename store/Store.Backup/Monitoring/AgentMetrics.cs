using System.Diagnostics.Metrics;
using Store.Backup.Format;

namespace Store.Backup.Monitoring;

/// <summary>Defines the agent's Prometheus metrics. Each metric exists to support an alert or a dashboard.</summary>
/// <param name="prefix">The start of each metric's name.</param>
/// <param name="note">The end of each metric's description.</param>
sealed class AgentMetrics(string prefix, string note)
{
    public const string MeterName = "Store.Agent";
    static readonly Meter Meter = new(MeterName);

    public static readonly AgentMetrics First = new("store_backup_", ""),
        Second = new("store_backup_second_", " Applies to --second-location.");

    readonly Counter<long> failures = Meter.CreateCounter<long>(
        prefix + "failures_total",
        null,
        "Total number of failed backup attempts, by reason." + note
    );

    readonly Counter<long> backupsTaken = Meter.CreateCounter<long>(
        prefix + "taken_total",
        null,
        "Total number of backups taken by this agent, by kind." + note
    );
    readonly Counter<long> storedBytes = Meter.CreateCounter<long>(
        prefix + "stored_bytes_total",
        null,
        "Total number of bytes stored by this agent, by backup kind." + note
    );
    readonly Histogram<double> backupSeconds = Meter.CreateHistogram<double>(
        prefix + "duration_seconds",
        null,
        "Time in seconds from requesting a snapshot to publishing the manifest, by backup kind." + note,
        null,
        new() { HistogramBucketBoundaries = [0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 120, 300, 600, 1800] }
    );

    public void RecordFailure(BackupFailure failure) =>
        failures.Add(1, new KeyValuePair<string, object?>("reason", failure.ToString()));

    public void RecordBackup(Manifest backup, TimeSpan duration)
    {
        var kind = new KeyValuePair<string, object?>("kind", backup.IsFull ? "full" : "incremental");
        backupsTaken.Add(1, kind);
        storedBytes.Add(backup.StoredBytes, kind);
        backupSeconds.Record(duration.TotalSeconds, kind);
    }

    /// <summary>
    /// Registers the gauges. A gauge without a value is omitted, so that it cannot be mistaken for a very old
    /// timestamp.
    /// </summary>
    public void Observe(AgentState state, TimeProvider time)
    {
        double? IfListed(int count) => state.Status.Directory.Length > 0 ? count : null;
        Gauge(
            "recoverable_timestamp_seconds",
            "Unix time of the latest recovery point. All writes acknowledged before this time can be restored.",
            () => ToUnixSeconds(state.Status.RecoverableTo)
        );
        Gauge("recoverable_age_seconds", "Age of the latest recovery point in seconds.", () =>
            (time.GetUtcNow() - state.Status.RecoverableTo)?.TotalSeconds
        );
        Gauge(
            "recoverable_from_timestamp_seconds",
            "Unix time of the start of the recovery window. Any point in time since then can be restored.",
            () => ToUnixSeconds(state.Status.RecoverableFrom)
        );
        Gauge(
            "window_holes",
            "Number of periods before the recovery window that are damaged or were never backed up.",
            () => IfListed(state.Status.Holes.Count)
        );
        Gauge("clones", "Number of clones of the cluster that have backups in its directory.", () =>
            IfListed(state.Status.Clones.Count)
        );
        Gauge("recoverable_revision", "Latest revision that can be restored.", () =>
            state.Status.RecoverableTo is null ? null : state.Status.RecoverableRevision
        );
        Gauge("last_full_timestamp_seconds", "Unix time of the latest full backup.", () =>
            ToUnixSeconds(state.Status.LastFull?.Time)
        );
        Gauge("last_full_size_bytes", "Uncompressed size of the latest full backup in bytes.", () =>
            state.Status.LastFull?.Bytes
        );
        Gauge("last_full_stored_bytes", "Stored size of the latest full backup in bytes.", () =>
            state.Status.LastFull?.StoredBytes
        );
        Gauge("full_backups", "Number of full backups at the backup target.", () => IfListed(state.Status.FullBackups));
        Gauge("incremental_backups", "Number of incremental backups at the backup target.", () =>
            IfListed(state.Status.IncrementalBackups)
        );
        Gauge("unusable", "Number of unusable backups at the backup target.", () => IfListed(state.Unusable));
        Gauge("agent_active", "Whether this agent is the active agent that takes backups (1) or not (0).", () =>
            state.Status.Active ? 1 : 0
        );
        Gauge("verification_success", "Whether the last restore verification succeeded (1) or failed (0).", () => state
                .Status
                .LastVerification
                is { } verification
                ? verification.Problem is null
                    ? 1
                    : 0
                : null);
        Gauge("verification_timestamp_seconds", "Unix time of the last restore verification.", () =>
            ToUnixSeconds(state.Status.LastVerification?.At)
        );
        Gauge("verification_duration_seconds", "Duration of the last restore verification in seconds.", () =>
            state.Status.LastVerification?.Duration.TotalSeconds
        );
    }

    static double? ToUnixSeconds(DateTimeOffset? time) => time?.ToUnixTimeMilliseconds() / 1000.0;

    void Gauge(string name, string description, Func<double?> value) =>
        Meter.CreateObservableGauge(
            prefix + name,
            () => value() is { } known ? [new Measurement<double>(known)] : Array.Empty<Measurement<double>>(),
            null,
            description + note
        );
}
