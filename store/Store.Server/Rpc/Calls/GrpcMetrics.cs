using System.Collections.Frozen;
using System.Diagnostics;
using Google.Protobuf.Reflection;
using Grpc.Core;

namespace Store.Server;

/// <summary>What Go's gRPC middleware counts, per method of etcd's services: started, handled by code, and how long it
/// took.</summary>
sealed class GrpcMetrics
{
    static readonly double[] Buckets = [.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10];

    static readonly StatusCode[] Codes = Enum.GetValues<StatusCode>();

    static readonly FrozenDictionary<string, GrpcMetrics> ByPath = EtcdServices
        .Descriptors.SelectMany(service => service.Methods)
        .ToFrozenDictionary(
            method => $"/{method.Service.FullName}/{method.Name}",
            method => new GrpcMetrics(method),
            StringComparer.Ordinal
        );

    readonly string labels;
    readonly string[] handledLabels;
    readonly bool isUnary;
    readonly Counter started = new(),
        received = new(),
        sent = new();
    readonly Counter[] handled = [.. Codes.Select(_ => new Counter())];
    readonly Histogram seconds = new(Buckets);

    /// <summary>Null for what etcd does not time.</summary>
    readonly string? kind;

    /// <summary>Of good and failed requests, and the same of those that only read; each from its first value.</summary>
    readonly Histogram?[] times = new Histogram?[4];

    static GrpcMetrics()
    {
        MetricRegistry.Add("grpc_server_started_total", "counter", "Total number of RPCs started on the server.", () =>
            ByPath.Values.Select(m => new Sample(m.labels, m.started.Value))
        );
        MetricRegistry.Add(
            "grpc_server_handled_total",
            "counter",
            "Total number of RPCs completed on the server, regardless of success or failure.",
            () => ByPath.Values.SelectMany(m => m.Handled())
        );
        MetricRegistry.Add(
            "grpc_server_msg_received_total",
            "counter",
            "Total number of RPC stream messages received on the server.",
            () => ByPath.Values.Select(m => new Sample(m.labels, m.isUnary ? m.started.Value : m.received.Value))
        );
        MetricRegistry.Add(
            "grpc_server_msg_sent_total",
            "counter",
            "Total number of gRPC stream messages sent by the server.",
            () => ByPath.Values.Select(m => new Sample(m.labels, m.isUnary ? m.handled[0].Value : m.sent.Value))
        );
        MetricRegistry.Add(
            "grpc_server_handling_seconds",
            "histogram",
            "Histogram of response latency (seconds) of gRPC that had been application-level handled by the server.",
            () => ByPath.Values.SelectMany(m => m.seconds.Samples(m.labels))
        );
    }

    GrpcMetrics(MethodDescriptor descriptor)
    {
        isUnary = descriptor is { IsClientStreaming: false, IsServerStreaming: false };
        (string, string)[] names =
        [
            (
                "grpc_type",
                (descriptor.IsClientStreaming, descriptor.IsServerStreaming) switch
                {
                    (false, false) => "unary",
                    (false, true) => "server_stream",
                    (true, false) => "client_stream",
                    _ => "bidi_stream",
                }
            ),
            ("grpc_service", descriptor.Service.FullName),
            ("grpc_method", descriptor.Name),
        ];
        labels = Labels.Of(names);
        handledLabels = [.. Codes.Select(code => Labels.Of([.. names, ("grpc_code", NameInGo(code))]))];
        kind = isUnary ? KindOf(descriptor.Name) : null;
        if (kind != "Range")
            return;
        var (good, bad) = (TimesOf(failed: false, onlyRead: true), TimesOf(failed: true, onlyRead: true));
        MetricRegistry.Add("etcd_server_range_duration_seconds", "histogram", "How long ranges took.", () =>
            good.Samples("success=\"true\"").Concat(bad.Samples("success=\"false\""))
        );
    }

    /// <summary>What etcd calls a request that it times: by its field in a command.</summary>
    static string? KindOf(string method) =>
        method switch
        {
            "Range" or "Put" or "DeleteRange" or "Txn" or "LeaseGrant" or "LeaseRevoke" or "Alarm" => method,
            "Authenticate" or "AuthEnable" or "AuthDisable" or "AuthStatus" => method,
            "Compact" => "Compaction",
            _ when method.StartsWith("User", StringComparison.Ordinal) => "Auth" + method,
            _ when method.StartsWith("Role", StringComparison.Ordinal) => "Auth" + method,
            _ => null,
        };

    Histogram TimesOf(bool failed, bool onlyRead) =>
        times[(onlyRead ? 2 : 0) + (failed ? 1 : 0)] ??= TrafficMetrics.RequestSeconds.Of(
            ("type", onlyRead && kind == "Txn" ? "ReadonlyTxn" : kind!),
            ("success", failed ? "false" : "true")
        );

    /// <summary>Null for a path that is none of etcd's methods.</summary>
    public static GrpcMetrics? Of(string path) => ByPath.GetValueOrDefault(path);

    /// <summary>Gives the moment for <see cref="End"/>.</summary>
    public long Start()
    {
        started.Add();
        return Stopwatch.GetTimestamp();
    }

    /// <summary>Gives the time since <see cref="Start"/>.</summary>
    /// <param name="onlyRead">It brought no command into the log.</param>
    public TimeSpan End(long start, StatusCode code, bool onlyRead = false)
    {
        handled[(int)code].Add();
        var took = Stopwatch.GetElapsedTime(start);
        seconds.Record(took.TotalSeconds);
        if (kind is not null)
            TimesOf(code != StatusCode.OK, onlyRead).Record(took.TotalSeconds);
        return took;
    }

    /// <summary>Messages of a stream; those of unary calls follow from the calls.</summary>
    public void Received() => received.Add();

    public void Sent() => sent.Add();

    /// <summary>
    /// Every code from the start, at zero: an alert on a rate would miss the first errors of a series that begins with
    /// them.
    /// </summary>
    IEnumerable<Sample> Handled() => handled.Select((count, code) => new Sample(handledLabels[code], count.Value));

    static string NameInGo(StatusCode code) => code == StatusCode.Cancelled ? "Canceled" : code.ToString();
}
