using System.Diagnostics.Metrics;

namespace Operator.Controller.Instrumentation;

/// <summary>
/// The metrics of the operator process, with their full Prometheus names. Metrics that also exist in controller-runtime
/// and client-go use the same names, so that dashboards and alerts for Go operators work.
/// </summary>
static class OperatorMetrics
{
    public const string Meter = "StoreOperator";
    public const string ControllerName = "storecluster";

    /// <summary>
    /// The name of the invariant that requires every member to report the cluster ID that was recorded at bootstrap.
    /// </summary>
    public const string SingleClusterId = "single_cluster_id";

    public static readonly string Version = typeof(OperatorMetrics).Assembly.GetName().Version!.ToString(3);

    /// <summary>
    /// The meter for all instruments. This field must be declared before the instruments, because their constructors
    /// use it.
    /// </summary>
    public static readonly Meter Source = new(Meter);

    static readonly string[] QueueLabels = ["name", "controller"];
    static readonly double[] ShortBuckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];
    static readonly double[] LongBuckets = [1, 2.5, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600];
    static int activeWorkers;

    public static readonly CounterVec Reconciles = new(
        "controller_runtime_reconcile_total",
        "Total number of reconciles, by result",
        "controller",
        "result"
    );
    public static readonly CounterVec ReconcileErrors = new(
        "controller_runtime_reconcile_errors_total",
        "Total number of reconciles that failed",
        "controller"
    );
    public static readonly CounterVec Panics = new(
        "controller_runtime_reconcile_panics_total",
        "Total number of reconciles that threw an unexpected exception",
        "controller"
    );
    public static readonly CounterVec TerminalErrors = new(
        "controller_runtime_terminal_reconcile_errors_total",
        "Total number of reconciles that failed with a terminal error, such as an invalid spec",
        "controller"
    );
    public static readonly CounterVec Timeouts = new(
        "controller_runtime_reconcile_timeouts_total",
        "Total number of reconciles that timed out",
        "controller"
    );
    public static readonly HistogramVec ReconcileTime = new(
        "controller_runtime_reconcile_time_seconds",
        "Duration of reconciles in seconds",
        ShortBuckets,
        "controller"
    );
    public static readonly GaugeVec ActiveWorkers = new(
        "controller_runtime_active_workers",
        "Number of reconciles in progress",
        "controller"
    );
    public static readonly GaugeVec MaxWorkers = new(
        "controller_runtime_max_concurrent_reconciles",
        "Maximum number of concurrent reconciles",
        "controller"
    );

    public static readonly CounterVec QueueAdds = new(
        "workqueue_adds_total",
        "Total number of keys added to the work queue",
        QueueLabels
    );
    public static readonly CounterVec QueueRetries = new(
        "workqueue_retries_total",
        "Total number of keys requeued after a failure",
        QueueLabels
    );
    public static readonly HistogramVec QueueTime = new(
        "workqueue_queue_duration_seconds",
        "Time in seconds that a key waits in the work queue",
        ShortBuckets,
        QueueLabels
    );
    public static readonly HistogramVec QueueWork = new(
        "workqueue_work_duration_seconds",
        "Time in seconds taken to process a key",
        ShortBuckets,
        QueueLabels
    );
    public static readonly GaugeVec QueueDepth = new(
        "workqueue_depth",
        "Number of keys waiting for a worker",
        QueueLabels
    );
    public static readonly GaugeVec QueueUnfinished = new(
        "workqueue_unfinished_work_seconds",
        "Combined running time in seconds of the reconciles in progress",
        QueueLabels
    );
    public static readonly GaugeVec QueueLongest = new(
        "workqueue_longest_running_processor_seconds",
        "Running time in seconds of the oldest reconcile in progress",
        QueueLabels
    );

    public static readonly CounterVec Requests = new(
        "rest_client_requests_total",
        "Total number of requests to the API server",
        "code",
        "method",
        "host"
    );
    public static readonly HistogramVec RequestTime = new(
        "rest_client_request_duration_seconds",
        "Time in seconds until the API server returns the response headers",
        ShortBuckets,
        "verb",
        "host"
    );
    public static readonly GaugeVec Leader = new(
        "leader_election_master_status",
        "Whether this process holds the leader election Lease (1) or not (0)",
        "name"
    );

    public static readonly CounterVec Relists = new(
        "storeoperator_reflector_relists_total",
        "Total number of full list requests to the API server, by kind",
        "kind"
    );
    public static readonly CounterVec UnreadableObjects = new(
        "storeoperator_unreadable_objects_total",
        "Total number of received objects that could not be decoded completely",
        "kind"
    );
    public static readonly GaugeVec WatchIdleTime = new(
        "storeoperator_reflector_idle_seconds",
        "Time in seconds since the last watch event",
        "kind"
    );
    public static readonly GaugeVec LastWatchEvent = new(
        "storeoperator_reflector_last_event_timestamp_seconds",
        "Unix time of the last watch event",
        "kind"
    );
    public static readonly GaugeVec CachedObjects = new(
        "storeoperator_reflector_items",
        "Number of objects in the cache",
        "kind"
    );

    public static readonly CounterVec Steps = new(
        "storeoperator_steps_total",
        "Total number of executed reconcile steps, by kind and result",
        "step",
        "result"
    );
    public static readonly CounterVec Operations = new(
        "storeoperator_operation_total",
        "Total number of membership operations that started or succeeded, by kind and result",
        "operation",
        "result"
    );
    public static readonly HistogramVec OperationTime = new(
        "storeoperator_operation_duration_seconds",
        "Duration of membership operations in seconds",
        LongBuckets,
        "operation"
    );
    public static readonly CounterVec Violations = new(
        "storeoperator_invariant_violations_total",
        "Total number of safety invariant violations, which should always be 0",
        "invariant"
    );
    public static readonly GaugeVec BuildInfo = new(
        "storeoperator_build_info",
        "Always 1, labeled with the operator version",
        "version"
    );

    static OperatorMetrics()
    {
        Panics.Initialize(ControllerName);
        TerminalErrors.Initialize(ControllerName);
        Timeouts.Initialize(ControllerName);
        Violations.Initialize(SingleClusterId);
        UnreadableObjects.Initialize("StoreCluster");
        ActiveWorkers.Observe(() => Volatile.Read(ref activeWorkers), ControllerName);
        BuildInfo.Observe(() => 1, Version);
    }

    public static void ReconcileStarted() => Interlocked.Increment(ref activeWorkers);

    /// <summary>Records the result and duration of a reconcile.</summary>
    /// <param name="result">
    /// The result label: <c>success</c>, <c>error</c>, <c>requeue</c> or <c>requeue_after</c>.
    /// </param>
    public static void ReconcileFinished(string result, TimeSpan duration)
    {
        Interlocked.Decrement(ref activeWorkers);
        Reconciles.Increment(ControllerName, result);
        ReconcileTime.Record(duration, ControllerName);
        if (result == "error")
            ReconcileErrors.Increment(ControllerName);
    }
}
