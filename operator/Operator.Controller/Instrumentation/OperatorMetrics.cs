using System.Diagnostics.Metrics;

namespace Operator.Controller.Instrumentation;

/// <summary>The metrics of the process, with their full Prometheus names. Those that controller-runtime and client-go
/// also have are spelled the same, so that dashboards and alerts for Go operators work.</summary>
static class OperatorMetrics
{
    public const string Meter = "StoreOperator";
    public const string ControllerName = "storecluster";

    /// <summary>The invariant that every member reports the cluster ID that was bootstrapped.</summary>
    public const string OneIdentity = "one_identity";

    public static readonly string Version = typeof(OperatorMetrics).Assembly.GetName().Version!.ToString(3);

    /// <summary>Declared before the instruments, which add themselves to it.</summary>
    public static readonly Meter Source = new(Meter);

    static readonly string[] QueueLabels = ["name", "controller"];
    static readonly double[] Seconds = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60];
    static readonly double[] Minutes = [1, 2.5, 5, 10, 20, 30, 60, 120, 300, 600, 1800, 3600];
    static int activeWorkers;

    public static readonly CounterVec Reconciles = new(
        "controller_runtime_reconcile_total",
        "Reconciles by result",
        "controller",
        "result"
    );
    public static readonly CounterVec ReconcileErrors = new(
        "controller_runtime_reconcile_errors_total",
        "Reconciles that failed",
        "controller"
    );
    public static readonly CounterVec Panics = new(
        "controller_runtime_reconcile_panics_total",
        "Reconciles that threw an unexpected exception",
        "controller"
    );
    public static readonly CounterVec TerminalErrors = new(
        "controller_runtime_terminal_reconcile_errors_total",
        "Reconciles that found an invalid spec",
        "controller"
    );
    public static readonly CounterVec Timeouts = new(
        "controller_runtime_reconcile_timeouts_total",
        "Reconciles that timed out",
        "controller"
    );
    public static readonly HistogramVec ReconcileTime = new(
        "controller_runtime_reconcile_time_seconds",
        "Duration of a reconcile",
        Seconds,
        "controller"
    );
    public static readonly GaugeVec ActiveWorkers = new(
        "controller_runtime_active_workers",
        "Reconciles in progress",
        "controller"
    );
    public static readonly GaugeVec MaxWorkers = new(
        "controller_runtime_max_concurrent_reconciles",
        "Maximum concurrent reconciles",
        "controller"
    );

    public static readonly CounterVec QueueAdds = new("workqueue_adds_total", "Keys added", QueueLabels);
    public static readonly CounterVec QueueRetries = new(
        "workqueue_retries_total",
        "Keys requeued after a failure",
        QueueLabels
    );
    public static readonly HistogramVec QueueTime = new(
        "workqueue_queue_duration_seconds",
        "Time in the queue",
        Seconds,
        QueueLabels
    );
    public static readonly HistogramVec QueueWork = new(
        "workqueue_work_duration_seconds",
        "Processing time of a key",
        Seconds,
        QueueLabels
    );
    public static readonly GaugeVec QueueDepth = new("workqueue_depth", "Keys that wait for a worker", QueueLabels);
    public static readonly GaugeVec QueueUnfinished = new(
        "workqueue_unfinished_work_seconds",
        "Total running time of the reconciles in progress",
        QueueLabels
    );
    public static readonly GaugeVec QueueLongest = new(
        "workqueue_longest_running_processor_seconds",
        "Running time of the oldest reconcile in progress",
        QueueLabels
    );

    public static readonly CounterVec Requests = new(
        "rest_client_requests_total",
        "Requests to the API server",
        "code",
        "method",
        "host"
    );
    public static readonly HistogramVec RequestTime = new(
        "rest_client_request_duration_seconds",
        "Time until the response headers arrive",
        Seconds,
        "verb",
        "host"
    );
    public static readonly GaugeVec Leader = new(
        "leader_election_master_status",
        "1 on the process that holds the Lease",
        "name"
    );

    public static readonly CounterVec Relists = new("storeoperator_reflector_relists_total", "Full lists", "kind");
    public static readonly CounterVec UnreadableObjects = new(
        "storeoperator_unreadable_objects_total",
        "Received objects that could not be decoded completely",
        "kind"
    );
    public static readonly GaugeVec WatchSilence = new(
        "storeoperator_reflector_silence_seconds",
        "Time since the last watch event",
        "kind"
    );
    public static readonly GaugeVec LastWatchEvent = new(
        "storeoperator_reflector_last_event_timestamp_seconds",
        "Time of the last watch event",
        "kind"
    );
    public static readonly GaugeVec CachedObjects = new(
        "storeoperator_reflector_items",
        "Objects in the cache",
        "kind"
    );

    public static readonly CounterVec Steps = new(
        "storeoperator_steps_total",
        "Executed steps, by kind and result",
        "step",
        "result"
    );
    public static readonly CounterVec Operations = new(
        "storeoperator_operation_total",
        "Membership operations that started or succeeded, by kind and result",
        "operation",
        "result"
    );
    public static readonly HistogramVec OperationTime = new(
        "storeoperator_operation_duration_seconds",
        "Duration of a membership operation",
        Minutes,
        "operation"
    );
    public static readonly CounterVec Violations = new(
        "storeoperator_invariant_violations_total",
        "Violated safety invariants; always 0",
        "invariant"
    );
    public static readonly GaugeVec BuildInfo = new(
        "storeoperator_build_info",
        "1, with the version of the operator",
        "version"
    );

    static OperatorMetrics()
    {
        Panics.Initialize(ControllerName);
        TerminalErrors.Initialize(ControllerName);
        Timeouts.Initialize(ControllerName);
        Violations.Initialize(OneIdentity);
        UnreadableObjects.Initialize("StoreCluster");
        ActiveWorkers.Observe(() => Volatile.Read(ref activeWorkers), ControllerName);
        BuildInfo.Observe(() => 1, Version);
    }

    public static void ReconcileStarted() => Interlocked.Increment(ref activeWorkers);

    /// <param name="result">success, error, requeue or requeue_after.</param>
    public static void ReconcileFinished(string result, TimeSpan duration)
    {
        Interlocked.Decrement(ref activeWorkers);
        Reconciles.Increment(ControllerName, result);
        ReconcileTime.Record(duration, ControllerName);
        if (result == "error")
            ReconcileErrors.Increment(ControllerName);
    }
}
