using System.Globalization;
using System.Text.Json;

namespace Kubernetes.Tests;

/// <summary>Writes and reads the keys of the backup tests, and waits until they are backed up.</summary>
static class BackedUpKeys
{
    public static async Task WriteAsync(ClientEndpoint endpoint, string value)
    {
        for (var key = 0; key < 8; key++)
            (await endpoint.EtcdctlAsync(["put", $"key-{key}", $"{value} {key}"])).Succeeded();
        (await endpoint.EtcdctlAsync(["put", value, value])).Succeeded();
    }

    public static async Task<string> ReadAllAsync(ClientEndpoint endpoint) =>
        (await endpoint.EtcdctlAsync(["get", "", "--prefix"])).Succeeded().Output;

    public static async Task<long> RevisionAsync(ClientEndpoint endpoint)
    {
        var response = (await endpoint.EtcdctlAsync(["get", "none", "-w", "json"])).Succeeded().Output;
        return long.Parse(
            JsonElement.Parse(response).GetProperty("header").GetProperty("revision").ToString(),
            CultureInfo.InvariantCulture
        );
    }

    /// <summary>
    /// Waits until all writes so far can be restored. The recovery point of a write is the time at which an agent
    /// received it.
    /// </summary>
    public static async Task WaitUntilBackedUpAsync(string cluster, ClientEndpoint endpoint, TimeSpan within)
    {
        var revision = await RevisionAsync(endpoint);
        await Kubectl.UntilAsync(
            async () =>
                await RecoverableRevisionAsync(cluster) is var recoverable && recoverable < revision
                    ? $"revision {revision} is not backed up; the recoverable revision is {recoverable}"
                    : null,
            within
        );
    }

    /// <summary>Waits until the location that a status field describes has the writes so far.</summary>
    public static Task UntilCoveredAsync(string field, string cluster, string @namespace)
    {
        var now = DateTimeOffset.UtcNow;
        return StoreClusterFixture.UntilAsync(
            $"{field} to cover {now:u}",
            status =>
                status.TryGetProperty(field, out var location)
                && location.TryGetProperty("recoverableUntil", out var covered)
                && covered.GetDateTimeOffset() > now,
            cluster,
            @namespace
        );
    }

    static async Task<long> RecoverableRevisionAsync(string cluster) =>
        JsonElement
            .Parse(
                await Kubectl.RunAsync(
                    "get",
                    "--raw",
                    $"/api/v1/namespaces/default/pods/{cluster}-1-0:2385/proxy/status"
                )
            )
            .GetProperty("recoverableRevision")
            .GetInt64();
}
