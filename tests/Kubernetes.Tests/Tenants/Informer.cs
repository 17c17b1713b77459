using System.Globalization;
using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Mirrors a collection as client-go does: it resumes a closed watch, and lists again only if the API server returns an
/// error event. It fails if a resourceVersion is lower than one that it has seen before.
/// </summary>
sealed class Informer : IAsyncDisposable
{
    readonly HostedApiServer server;
    readonly string path;
    readonly CancellationTokenSource stop = new();
    readonly Task running;
    volatile Dictionary<string, long> items = [];
    long version;

    public Informer(HostedApiServer server, string path)
    {
        (this.server, this.path) = (server, path);
        running = Task.Run(RunAsync);
    }

    public int Lists { get; private set; }

    /// <summary>Returns the resourceVersion of each object, by name.</summary>
    public async Task<IReadOnlyDictionary<string, long>> ReadAsync()
    {
        if (running.IsCompleted)
            await running;
        return items;
    }

    public static Dictionary<string, long> VersionsOf(JsonElement list) =>
        list.GetProperty("items").EnumerateArray().ToDictionary(NameOf, VersionOf, StringComparer.Ordinal);

    public static long VersionOf(JsonElement item) =>
        long.Parse(
            item.GetProperty("metadata").GetProperty("resourceVersion").GetString()!,
            CultureInfo.InvariantCulture
        );

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        stop.Dispose();
    }

    static string NameOf(JsonElement item) => item.GetProperty("metadata").GetProperty("name").GetString()!;

    async Task RunAsync()
    {
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(100));
        for (var isListed = false; await pace.WaitForNextTickAsync(stop.Token); )
        {
            try
            {
                if (!isListed)
                    await ListAsync();
                isListed = true;
                isListed = await WatchAsync();
            }
            catch (Exception failure) when (failure is InvalidOperationException or HttpRequestException or IOException)
            {
                // The API server rejects requests while it rebuilds its watch cache.
            }
        }
    }

    async Task ListAsync()
    {
        var list = await server.SendAsync(HttpMethod.Get, path);
        Advance(VersionOf(list));
        items = VersionsOf(list);
        Lists++;
    }

    /// <summary>Returns whether the watch can be resumed.</summary>
    async Task<bool> WatchAsync()
    {
        using var events = await server.WatchAsync(path, version);
        while (await events.ReadLineAsync(stop.Token) is { } line)
        {
            var change = JsonElement.Parse(line);
            var (type, item) = (change.GetProperty("type").GetString(), change.GetProperty("object"));
            if (type == "ERROR")
                return false;
            Advance(VersionOf(item));
            var changed = new Dictionary<string, long>(items, StringComparer.Ordinal) { [NameOf(item)] = version };
            if (type == "DELETED")
                changed.Remove(NameOf(item));
            items = changed;
        }

        return true;
    }

    void Advance(long next)
    {
        Assert.True(next >= version, $"the resourceVersion went back from {version} to {next}");
        version = next;
    }
}
