using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Text;
using k8s.Models;
using Microsoft.Extensions.Time.Testing;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.Instrumentation;
using Operator.Controller.KubernetesApi;
using Operator.Controller.Metrics;
using Operator.Core.Backup;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Tests the names of the operator's metrics and the values that reconciles record. Standard dashboards and alerts
/// depend on these names.
/// </summary>
public sealed class MetricsTests : IDisposable
{
    readonly MeterListener listener = new();
    readonly ConcurrentDictionary<string, byte> names = new();
    readonly ConcurrentDictionary<string, double> sums = new();

    // Other tests run simulations with the same cluster names concurrently, so the per-cluster metrics use a private
    // meter.
    readonly Meter meter = new("OneOperator");
    readonly ObjectCache<StoreCluster> clusters = new(_ => null);
    readonly ObjectCache<StoreBackupSchedule> schedules = new(_ => null);

    public MetricsTests()
    {
        listener.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name != OperatorMetrics.Meter && instrument.Meter != meter)
                return;
            names[instrument.Name] = 0;
            listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Add(instrument, value, tags));
        listener.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Add(instrument, value, tags));
        OperatorMetrics.Leader.Observe(() => 1, "metrics");
        listener.Start();
    }

    public void Dispose()
    {
        listener.Dispose();
        meter.Dispose();
    }

    [Theory]
    [InlineData(
        "controller_runtime_",
        "reconcile_total reconcile_errors_total terminal_reconcile_errors_total reconcile_panics_total"
            + " reconcile_timeouts_total reconcile_time_seconds max_concurrent_reconciles active_workers"
    )]
    [InlineData(
        "workqueue_",
        "depth adds_total queue_duration_seconds work_duration_seconds unfinished_work_seconds"
            + " longest_running_processor_seconds retries_total"
    )]
    [InlineData("rest_client_", "requests_total request_duration_seconds")]
    [InlineData("leader_election_", "master_status")]
    [InlineData("storeoperator_reflector_", "last_event_timestamp_seconds relists_total items")]
    [InlineData("storeoperator_cluster_", "info condition members desired_members blocked")]
    [InlineData(
        "storeoperator_backup_",
        "last_recoverable_timestamp_seconds rpo_seconds last_full_timestamp_seconds last_full_size_bytes"
            + " last_full_stored_bytes schedule_scheduled schedule_last_success_timestamp_seconds"
    )]
    [InlineData("storeoperator_backup_verification_", "success last_success_timestamp_seconds duration_seconds")]
    [InlineData(
        "storeoperator_",
        "build_info operation_total operation_duration_seconds certificate_expiry_timestamp_seconds"
            + " rollout_progress_ratio invariant_violations_total"
    )]
    public void Metrics_have_the_expected_names(string prefix, string names)
    {
        CreateMetrics().Export(meter);
        Assert.Empty(names.Split(' ').Select(name => prefix + name).Where(name => !this.names.ContainsKey(name)));
    }

    [Fact]
    [Tier2]
    public void An_operation_is_counted_at_its_start_and_end_and_its_duration_is_recorded()
    {
        using var simulation = new Simulation();
        Scenario.Of("bootstrap").Run(simulation);
        foreach (var operation in new[] { "BootstrapCluster", "AddMember" })
        {
            Assert.True(Sum($"storeoperator_operation_total operation={operation} result=started") >= 1);
            Assert.True(Sum($"storeoperator_operation_total operation={operation} result=success") >= 1);
            Assert.True(Sum($"storeoperator_operation_duration_seconds operation={operation}") > 0);
        }

        simulation.Metrics.Export(meter);
        listener.RecordObservableInstruments();
        Assert.Equal(1, Sum("storeoperator_rollout_progress_ratio namespace=shop cluster=orders"), tolerance: 0);
    }

    [Fact]
    public void Backup_metrics_report_age_size_and_verification_from_the_last_reconcile_and_the_status()
    {
        var full = new FullBackupStatus
        {
            Id = "a",
            Revision = 80,
            Time = World.Now.AddHours(-2),
            Bytes = 1000,
            StoredBytes = 300,
        };
        var verification = new VerificationStatus
        {
            Time = World.Now.AddHours(-1),
            Passed = false,
            Revision = 80,
            DurationSeconds = 21,
        };
        var world = new World()
            .Bootstrapped(1)
            .Spec(spec => Scenario.BackedUp(spec, "backups"))
            .Agent(1, new AgentReport { RecoverableTo = new DateTimeOffset(World.Now).AddSeconds(-3) })
            .Status(status =>
                status with
                {
                    Backup = new BackupStatus
                    {
                        RecoverableUntil = World.Now.AddHours(-4),
                        LastFull = full,
                        LastVerification = verification,
                        LastSuccessfulVerificationTime = World.Now.AddDays(-7),
                    },
                }
            );
        clusters.Upsert(world.Cluster());
        var metrics = CreateMetrics();
        metrics.Record(ObjectKey.Of(world.Cluster()), rolloutRatio: null, world.View().RecoverableUntil);
        using var other = new Simulation();
        Scenario.Of("bootstrap").Run(other);
        metrics.Export(meter);
        listener.RecordObservableInstruments();
        var now = new DateTimeOffset(World.Now).ToUnixTimeSeconds();
        foreach (
            var (name, value) in new (string, double)[]
            {
                ("backup_last_recoverable_timestamp_seconds", now - 3),
                ("backup_rpo_seconds", 12 * 3600),
                ("backup_last_full_timestamp_seconds", now - 7200),
                ("backup_last_full_size_bytes", 1000),
                ("backup_last_full_stored_bytes", 300),
                ("backup_verification_success", 0),
                ("backup_verification_last_success_timestamp_seconds", now - 7 * 86400),
                ("backup_verification_duration_seconds", 21),
            }
        )
            Assert.Equal(value, Sum($"storeoperator_{name} namespace=shop cluster=orders"), tolerance: 0);
    }

    [Fact]
    public void Schedule_metrics_report_whether_a_schedule_is_active_and_omit_suspended_schedules()
    {
        foreach (
            var (name, cron, suspended) in new[]
            {
                ("right", "@daily", false),
                ("wrong", "61 * * * *", false),
                ("suspended", "@daily", true),
            }
        )
        {
            var schedule = new StoreBackupSchedule
            {
                Metadata = new V1ObjectMeta
                {
                    Name = name,
                    NamespaceProperty = "shop",
                    CreationTimestamp = World.Now,
                },
                Spec = new StoreBackupScheduleSpec
                {
                    ClusterRef = new() { Name = "orders" },
                    Schedule = cron,
                    Suspend = suspended,
                },
            };
            schedules.Upsert(
                schedule with
                {
                    Status = ScheduleRun
                        .Decide(schedule, ScheduleHarness.BackedUp, TimeZoneInfo.Utc, [], World.Now)
                        .Status with
                    {
                        LastSuccessfulTime = World.Now,
                    },
                }
            );
        }

        CreateMetrics().Export(meter);
        listener.RecordObservableInstruments();
        double? Of(string name) =>
            sums.TryGetValue(
                $"storeoperator_backup_schedule_scheduled namespace=shop cluster=orders schedule={name}",
                out var value
            )
                ? value
                : null;
        Assert.Equal((1, 0, null), (Of("right"), Of("wrong"), Of("suspended")));
        Assert.Equal(
            new DateTimeOffset(World.Now).ToUnixTimeSeconds(),
            Sum(
                "storeoperator_backup_schedule_last_success_timestamp_seconds namespace=shop cluster=orders"
                    + " schedule=right"
            ),
            tolerance: 0
        );
    }

    /// <summary>Without the cluster ID label, no alert would fire if the restore got stuck.</summary>
    [Fact]
    public void A_cluster_keeps_its_ID_label_during_a_restore()
    {
        var inPlaceRestore = new InPlaceRestoreStatus
        {
            Name = "back",
            Uid = "1",
            FormerClusterId = "cafe",
        };
        clusters.Upsert(
            new World()
                .Bootstrapped(1)
                .Status(status => status with { ClusterId = null, InPlaceRestore = inPlaceRestore })
                .Cluster()
        );
        CreateMetrics().Export(meter);
        listener.RecordObservableInstruments();
        Assert.Contains(sums.Keys, series =>
            series.StartsWith("storeoperator_cluster_info namespace=shop cluster=orders ", StringComparison.Ordinal)
            && series.EndsWith(" cluster_id=cafe", StringComparison.Ordinal)
        );
    }

    /// <summary>
    /// When a metric exceeds its cardinality limit, OpenTelemetry merges the additional series into one overflow
    /// series, which no alert matches. The series of deleted StoreClusters must therefore not count toward that limit.
    /// </summary>
    [Fact]
    [Tier2]
    public void Every_StoreCluster_has_its_own_series_regardless_of_how_many_were_deleted()
    {
        string[] types = ["Ready", "Available", "Stalled", "Degraded", "Reconciling"];
        var time = new FakeTimeProvider();
        using var exporter = new ClusterMetricsExporter(meter, time);
        CreateMetrics().Export(meter);
        const int clusterCount = 500;
        for (var round = 0; round < 12; round++)
        {
            var created = Enumerable
                .Range(0, clusterCount)
                .Select(number => new StoreCluster
                {
                    Metadata = new V1ObjectMeta { Name = $"orders{round}-{number}", NamespaceProperty = "shop" },
                    Status = new StoreClusterStatus
                    {
                        Version = "\"3\"\n",
                        Conditions = [.. types.Select(type => new V1Condition { Type = type, Status = "True" })],
                    },
                })
                .ToList();
            created.ForEach(cluster => clusters.Upsert(cluster));
            time.Advance(TimeSpan.FromSeconds(30));
            var parts = exporter.Write();
            // Each chunk of the output must be small enough to stay off the large object heap, where the runtime would
            // retain its memory for a long time.
            Assert.All(parts, part => Assert.InRange(part.Length, 0, 80_000));
            var lines = parts.SelectMany(part => Encoding.UTF8.GetString(part).Split('\n')).ToList();
            Assert.Equal(
                clusterCount * types.Length * 3,
                lines.Count(line => line.StartsWith("storeoperator_cluster_condition{", StringComparison.Ordinal))
            );
            Assert.Contains(
                $"storeoperator_cluster_info{{cluster=\"orders{round}-0\",cluster_id=\"\",namespace=\"shop\","
                    + "version=\"\\\"3\\\"\\n\"} 1",
                lines
            );
            created.ForEach(clusters.Remove);
        }
    }

    double Sum(string series) => sums.GetValueOrDefault(series);

    void Add(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags)
    {
        var series = instrument.Name;
        foreach (var (name, tag) in tags)
            series += $" {name}={tag}";
        // An observable instrument reports its current value, so measurements are not summed.
        sums.AddOrUpdate(series, value, (_, before) => instrument.IsObservable ? value : before + value);
    }

    ClusterMetrics CreateMetrics() => new(clusters, schedules, new(_ => null), TimeProvider.System);
}
