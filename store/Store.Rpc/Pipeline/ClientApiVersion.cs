using System.Collections.Concurrent;
using System.Text;
using System.Text.Unicode;
using Microsoft.AspNetCore.Http;
using Store.Telemetry.Metrics;

namespace Store.Rpc.Pipeline;

/// <summary>
/// Handles the <c>client-api-version</c> metadata in which etcd clients report their version. As in etcd, any value is
/// accepted as long as it is valid UTF-8.
/// </summary>
public static class ClientApiVersion
{
    const string Name = "client-api-version";

    /// <summary>
    /// Selects Latin-1 for this header to preserve its raw bytes. Otherwise, Kestrel would reject invalid UTF-8 with an
    /// error that etcd clients do not recognize.
    /// </summary>
    public static Encoding? EncodingOf(string header) =>
        header.Equals(Name, StringComparison.OrdinalIgnoreCase) ? Encoding.Latin1 : null;

    /// <summary>
    /// The maximum number of distinct versions to track. Clients can send arbitrary values, and each value uses memory.
    /// </summary>
    const int MaxVersions = 64;

    static readonly Labeled<Counter> Requests = MetricRegistry.LabeledCounter(
        "etcd_server_client_requests_total",
        "The total number of client requests per client version."
    );
    static readonly ConcurrentDictionary<string, (Counter Unary, Counter Stream)> Known = new(StringComparer.Ordinal);
    static readonly (Counter Unary, Counter Stream) Unknown = Count("unknown");

    /// <summary>
    /// Counts the request. Returns <c>false</c> if the version is invalid and the request must be rejected.
    /// </summary>
    public static bool Admit(IHeaderDictionary headers, bool isStream)
    {
        var counts = Unknown;
        if (headers.TryGetValue(Name, out var values) && values is [{ Length: > 0 } version, ..])
        {
            if (!Ascii.IsValid(version) && !Utf8.IsValid(Encoding.Latin1.GetBytes(version)))
                return false;
            if (!Known.TryGetValue(version, out counts))
                counts = Known.Count < MaxVersions ? Known.GetOrAdd(version, Count) : Unknown;
        }
        (isStream ? counts.Stream : counts.Unary).Add();
        return true;
    }

    /// <summary>Returns the version that the client reports, or <c>null</c> if it reports none.</summary>
    internal static Version? Of(IHeaderDictionary headers) =>
        Version.TryParse(headers[Name].ToString(), out var version) ? version : null;

    static (Counter Unary, Counter Stream) Count(string version) =>
        (
            Requests.WithLabels(("client_api_version", version), ("type", "unary")),
            Requests.WithLabels(("client_api_version", version), ("type", "stream"))
        );
}
