using System.Collections.Concurrent;
using Google.Protobuf.Reflection;
using Grpc.Core;
using Store.Rpc.Wire;
using Store.Telemetry.Metrics;

namespace Store.Rpc.Calls;

/// <summary>The metrics of one method, with the names and labels of etcd and of Go's gRPC middleware.</summary>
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

    /// <summary>The label "type" of the request duration; null if etcd does not time the method.</summary>
    readonly string? kind;

    /// <summary>Indexed by read-only and failed. Each series is created with its first value.</summary>
    readonly Histogram?[] times = new Histogram?[4];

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
        var (good, bad) = (RequestSeconds("Range", failed: false), RequestSeconds("Range", failed: true));
        MetricRegistry.Add("etcd_server_range_duration_seconds", "histogram", "How long ranges took.", () =>
            good.Samples("success=\"true\"").Concat(bad.Samples("success=\"false\""))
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
        labels = Labels.Of(names);
        handledLabels = [.. Codes.Select(code => Labels.Of([.. names, ("grpc_code", NameInGo(code))]))];
        kind = isTimed ? method.InputType.Name[..^"Request".Length] : null;
    }

    public static GrpcMetrics Of(MethodDescriptor method, bool isTimed) =>
        All.GetOrAdd(method, _ => new(method, isTimed));

    public void Started() => started.Add();

    /// <param name="onlyRead">The call has proposed no command.</param>
    public void Ended(TimeSpan took, StatusCode code, bool onlyRead)
    {
        handled[(int)code].Add();
        seconds.Record(took.TotalSeconds);
        if (kind is null)
            return;
        var failed = code != StatusCode.OK;
        ref var histogram = ref times[(onlyRead ? 2 : 0) + (failed ? 1 : 0)];
        histogram ??= RequestSeconds(onlyRead && kind == "Txn" ? "ReadonlyTxn" : kind, failed);
        histogram.Record(took.TotalSeconds);
    }

    /// <summary>Messages of a stream; those of unary calls follow from the calls.</summary>
    public void Received() => received.Add();

    public void Sent() => sent.Add();

    /// <summary>
    /// Every code from the start, at zero: an alert on a rate would miss the first errors of a series that begins with
    /// them.
    /// </summary>
    IEnumerable<Sample> Handled() => handled.Select((count, code) => new Sample(handledLabels[code], count.Value));

    static Histogram RequestSeconds(string type, bool failed) =>
        TrafficMetrics.RequestSeconds.Of(("type", type), ("success", failed ? "false" : "true"));

    static string NameInGo(StatusCode code) => code == StatusCode.Cancelled ? "Canceled" : code.ToString();
}
