using System.Diagnostics;
using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Writes to an API server while its data changes clusters, and verifies that a list and an informer end with exactly
/// the acknowledged writes.
/// </summary>
sealed class ControlPlaneLoad(ITestOutputHelper output)
{
    const string ConfigMaps = "namespaces/shop/configmaps";

    /// <summary>Events have no watch cache, so no watch makes their connection follow the tenant.</summary>
    const string Events = "namespaces/shop/events";

    public async Task RunAsync(HostedApiServer server, Func<Task> change)
    {
        await server.CreateNamespaceAsync("shop");
        await server.CreateConfigMapAsync("shop", "unchanged");
        await server.ListAsync(Events);
        await using var informer = new Informer(server, ConfigMaps);
        var changing = change();
        var expected = await WriteAsync(server, changing);
        await changing;

        await server.ListAsync(Events);
        await Kubectl.UntilAsync(
            async () =>
            {
                var listed = Informer.VersionsOf(await server.SendAsync(HttpMethod.Get, ConfigMaps));
                Assert.Equal(
                    expected.Append("unchanged").Order(StringComparer.Ordinal),
                    listed.Keys.Order(StringComparer.Ordinal)
                );
                return listed.ToHashSet().SetEquals(await informer.ReadAsync()) ? null : "the informer is outdated";
            },
            TenantClusterFixture.Timeout
        );
        output.WriteLine($"the informer listed {informer.Lists} times");
    }

    /// <summary>Creates ConfigMaps and deletes every other one. Returns the names of those that must exist.</summary>
    async Task<List<string>> WriteAsync(HostedApiServer server, Task until)
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        var (kept, writes, version, longest) = (new List<string>(), 0, 0L, TimeSpan.Zero);
        for (var isLast = false; !isLast; await pace.WaitForNextTickAsync(TestContext.Current.CancellationToken))
        {
            isLast = until.IsCompleted;
            var (name, elapsed) = ($"write-{++writes}", Stopwatch.StartNew());
            var created = await RetryAsync(server, HttpMethod.Post, ConfigMaps, new { metadata = new { name } });
            if (created is { } item)
            {
                Assert.True(Informer.VersionOf(item) > version, $"{name} has a resourceVersion below {version}");
                version = Informer.VersionOf(item);
            }

            if (writes % 2 == 0)
                await RetryAsync(server, HttpMethod.Delete, $"{ConfigMaps}/{name}");
            else
                kept.Add(name);
            longest = elapsed.Elapsed > longest ? elapsed.Elapsed : longest;
        }

        output.WriteLine($"{writes} writes, longest pause {longest.TotalMilliseconds:0} ms");
        return kept;
    }

    /// <summary>Returns <c>null</c> if a failed attempt had already taken effect.</summary>
    static async Task<JsonElement?> RetryAsync(
        HostedApiServer server,
        HttpMethod method,
        string path,
        object? body = null
    )
    {
        var (result, attempts) = ((JsonElement?)null, 0);
        await Kubectl.UntilAsync(
            async () =>
            {
                var (code, text) = await server.TrySendAsync(method, path, body);
                result = code is 200 or 201 ? JsonElement.Parse(text) : null;
                var isRepeated = attempts++ > 0 && code == (method == HttpMethod.Post ? 409 : 404);
                return result is not null || isRepeated ? null : $"{method} {path}: {code}: {text}";
            },
            TenantClusterFixture.Timeout
        );
        return result;
    }
}
