using System.Collections.Concurrent;
using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Store.Telemetry.Metrics;

namespace Store.Rpc.Pipeline;

/// <summary>The metadata in which etcd's clients tell their version. Any is welcome; one that is no UTF-8 is refused,
/// as in etcd.</summary>
public static class ClientApiVersion
{
    const string Name = "client-api-version";

    /// <summary>As bytes, or the web server would refuse the request itself, in words that no client of etcd's
    /// knows.</summary>
    public static Encoding? EncodingOf(string header) =>
        header.Equals(Name, StringComparison.OrdinalIgnoreCase) ? Encoding.Latin1 : null;

    /// <summary>Clients can make up versions; each takes memory.</summary>
    const int VersionsMax = 64;

    static readonly Labeled<Counter> Requests = MetricRegistry.LabeledCounter(
        "etcd_server_client_requests_total",
        "The total number of client requests per client version."
    );
    static readonly ConcurrentDictionary<string, (Counter Unary, Counter Stream)> Known = new(StringComparer.Ordinal);
    static readonly (Counter Unary, Counter Stream) Unknown = Count("unknown");

    /// <summary>Counts the request. False: it is to be refused.</summary>
    public static bool Admit(IHeaderDictionary headers, bool isStream)
    {
        var counts = Unknown;
        if (headers.TryGetValue(Name, out var values) && values is [{ Length: > 0 } version, ..])
        {
            if (!Ascii.IsValid(version) && !Utf8.IsValid(Encoding.Latin1.GetBytes(version)))
                return false;
            if (!Known.TryGetValue(version, out counts))
                counts = Known.Count < VersionsMax ? Known.GetOrAdd(version, Count) : Unknown;
        }
        (isStream ? counts.Stream : counts.Unary).Add();
        return true;
    }

    static (Counter Unary, Counter Stream) Count(string version) =>
        (
            Requests.Of(("client_api_version", version), ("type", "unary")),
            Requests.Of(("client_api_version", version), ("type", "stream"))
        );
}
