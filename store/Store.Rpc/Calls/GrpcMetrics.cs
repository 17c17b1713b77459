using System.Collections.Concurrent;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Store.Rpc.Wire;
using Store.Telemetry.Metrics;

namespace Store.Rpc.Calls;

/// <summary>
/// Records the metrics of one method, using the same names and labels as etcd and Go's gRPC middleware.
/// </summary>
public sealed class GrpcMetrics
{
    static readonly double[] Buckets = [.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10];

    static readonly StatusCode[] Codes = Enum.GetValues<StatusCode>();

    static readonly ConcurrentDictionary<MethodDescriptor, GrpcMetrics> All = new();

    readonly string labels;
    readonly string[] handledLabels;
    readonly bool isUnary;
    readonly Counter started = new(),
        received = new(),
        sent = new();
    readonly Counter[] handled = [.. Codes.Select(_ => new Counter())];
    readonly Histogram seconds = new(Buckets);

    /// <summary>
    /// The <c>type</c> label of the request duration metric, or <c>null</c> if etcd does not record durations for the
    /// method.
    /// </summary>
    readonly string? kind;

    /// <summary>
    /// The duration histograms, indexed by whether the call was read-only and whether it failed. Each series is created
    /// on first use.
    /// </summary>
    readonly Histogram?[] durations = new Histogram?[4];

    static GrpcMetrics()
    {
        MetricRegistry.Add("grpc_server_started_total", "counter", "Total number of RPCs started on the server.", () =>
            All.Values.Select(m => new Sample(m.labels, m.started.Value))
        );
        MetricRegistry.Add(
            "grpc_server_handled_total",
            "counter",
            "Total number of RPCs completed on the server, regardless of success or failure.",
            () => All.Values.SelectMany(m => m.Handled())
        );
        MetricRegistry.Add(
            "grpc_server_msg_received_total",
            "counter",
            "Total number of RPC stream messages received on the server.",
            () => All.Values.Select(m => new Sample(m.labels, m.isUnary ? m.started.Value : m.received.Value))
        );
        MetricRegistry.Add(
            "grpc_server_msg_sent_total",
            "counter",
            "Total number of gRPC stream messages sent by the server.",
            () => All.Values.Select(m => new Sample(m.labels, m.isUnary ? m.handled[0].Value : m.sent.Value))
        );
        MetricRegistry.Add(
            "grpc_server_handling_seconds",
            "histogram",
            "Histogram of response latency (seconds) of gRPC that had been application-level handled by the server.",
            () => All.Values.SelectMany(m => m.seconds.Samples(m.labels))
        );
        var successSeconds = RequestSeconds("Range", failed: false);
        var failureSeconds = RequestSeconds("Range", failed: true);
        MetricRegistry.Add(
            "etcd_server_range_duration_seconds",
            "histogram",
            "The latency distribution of Range requests, in seconds.",
            () => successSeconds.Samples("success=\"true\"").Concat(failureSeconds.Samples("success=\"false\""))
        );
    }

    GrpcMetrics(MethodDescriptor method, bool isTimed)
    {
        isUnary = !method.IsServerStreaming;
        (string, string)[] names =
        [
            (
                "grpc_type",
                isUnary ? "unary"
                : method.IsClientStreaming ? "bidi_stream"
                : "server_stream"
            ),
            ("grpc_service", method.Service.FullName),
            ("grpc_method", method.Name),
        ];
        labels = Labels.Format(names);
        handledLabels = [.. Codes.Select(code => Labels.Format([.. names, ("grpc_code", GoCodeName(code))]))];
        kind = isTimed ? method.InputType.Name[..^"Request".Length] : null;
    }

    public static GrpcMetrics For(MethodDescriptor method, bool isTimed) =>
        All.GetOrAdd(method, _ => new(method, isTimed));

    public void Started() => started.Add();

    /// <summary>Records the completion of a call.</summary>
    /// <param name="isReadOnly">Whether the call completed without proposing a command.</param>
    public void Ended(TimeSpan duration, StatusCode code, bool isReadOnly)
    {
        handled[(int)code].Add();
        seconds.Record(duration.TotalSeconds);
        if (kind is null)
            return;
        var failed = code != StatusCode.OK;
        ref var histogram = ref durations[(isReadOnly ? 2 : 0) + (failed ? 1 : 0)];
        histogram ??= RequestSeconds(isReadOnly && kind == "Txn" ? "ReadonlyTxn" : kind, failed);
        histogram.Record(duration.TotalSeconds);
    }

    /// <summary>
    /// Counts a message received on a stream. The message counts of unary calls are derived from the call counts.
    /// </summary>
    public void Received() => received.Add();

    public void Sent() => sent.Add();

    /// <summary>
    /// Returns a sample for every status code, including those that are still zero. Otherwise, a rate-based alert would
    /// miss the first errors of a new series.
    /// </summary>
    IEnumerable<Sample> Handled() => handled.Select((count, code) => new Sample(handledLabels[code], count.Value));

    static Histogram RequestSeconds(string type, bool failed) =>
        TrafficMetrics.RequestSeconds.WithLabels(("type", type), ("success", failed ? "false" : "true"));

    static string GoCodeName(StatusCode code) => code == StatusCode.Cancelled ? "Canceled" : code.ToString();
}
