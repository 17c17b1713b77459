using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Creates ConfigMaps through whichever API server accepts them, as a client behind a load balancer does. Meanwhile it
/// reads and watches them through every API server, and records each read that misses an acknowledged write.
/// </summary>
sealed class ApiWorkload : IAsyncDisposable
{
    const string Collection = "/api/v1/namespaces/workload/configmaps";
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(200),
        RequestTimeout = TimeSpan.FromSeconds(3);

    readonly CancellationTokenSource stopping = new();
    readonly ConcurrentQueue<string> acknowledged = new(),
        staleReads = new();
    readonly SemaphoreSlim writing = new(1);
    readonly Server[] servers;
    readonly Task running;
    volatile string? latest;
    long longestPauseTicks;

    ApiWorkload(Server[] servers)
    {
        this.servers = servers;
        running = Task.WhenAll([WriteAsync(), .. servers.Select(ReadAsync), .. servers.Select(WatchAsync)]);
    }

    /// <summary>The number of times that the watch on the first API server could not resume and listed again.</summary>
    public int Relists => servers[0].Lists - 1;

    public int Acknowledged => acknowledged.Count;

    public static async Task<ApiWorkload> StartAsync(KubeadmHost[] hosts)
    {
        await hosts[0].RunAsync("kubectl create namespace workload");
        var user = JsonNode.Parse(await hosts[0].RunAsync("kubectl config view --raw -o json"))!["users"]![0]!["user"]!;
        string Pem(string field) => Encoding.ASCII.GetString(Convert.FromBase64String((string)user[field]!));
        var certificate = X509Certificate2.CreateFromPem(Pem("client-certificate-data"), Pem("client-key-data"));
        var authority = X509Certificate2.CreateFromPem(await hosts[0].RunAsync("cat /etc/kubernetes/pki/ca.crt"));
        return new([
            .. hosts.Select(host => new Server(
                host.Name,
                HostNetwork.Connect(host, port: 6443, certificate, authority)
            )),
        ]);
    }

    /// <summary>
    /// Asserts that no read was stale, and that every API server lists and has delivered every acknowledged write.
    /// </summary>
    /// <returns>The longest time between two acknowledged writes since the previous call.</returns>
    public async Task<TimeSpan> VerifyAsync()
    {
        var before = latest;
        await UntilAsync(() => Task.FromResult(latest == before ? "no write succeeds" : null));
        var expected = acknowledged.ToList();
        foreach (var server in servers)
        {
            JsonNode? list = null;
            await UntilAsync(async () =>
                (list = await server.ListAsync("")) is null ? $"{server.Name} is unavailable" : null
            );
            Assert.Empty(expected.Except(NamesIn(list!)));
            await UntilAsync(() =>
                Task.FromResult(
                    expected.Find(name => !server.Watched.ContainsKey(name)) is { } missed
                        ? $"the watch on {server.Name} missed {missed}"
                        : null
                )
            );
        }
        Assert.Empty(staleReads);
        return new(Interlocked.Exchange(ref longestPauseTicks, 0));

        Task UntilAsync(Func<Task<string?>> obstacle) =>
            Kubectl.UntilAsync(() => running.IsFaulted ? throw running.Exception : obstacle(), TimeSpan.FromMinutes(4));
    }

    /// <summary>Waits for the current write, and starts no other until the result is disposed.</summary>
    public async Task<IDisposable> SuspendWritesAsync()
    {
        await writing.WaitAsync(stopping.Token);
        return new WriteTurn(writing);
    }

    public async ValueTask DisposeAsync()
    {
        await stopping.CancelAsync();
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Array.ForEach(servers, server => server.Http.Dispose());
        stopping.Dispose();
        writing.Dispose();
    }

    async Task WriteAsync()
    {
        var (last, server) = (Stopwatch.GetTimestamp(), 0);
        for (var i = 0; ; i++)
        {
            await Task.Delay(Interval, stopping.Token);
            using var turn = await SuspendWritesAsync();
            var name = $"write-{i}";
            using var body = JsonContent.Create(new { metadata = new { name } });
            if (await servers[server].SendAsync(HttpMethod.Post, Collection, body) is not (HttpStatusCode.Created, _))
            {
                server = (server + 1) % servers.Length;
                continue;
            }
            acknowledged.Enqueue(name);
            var pause = Stopwatch.GetElapsedTime(last).Ticks;
            if (pause > Interlocked.Read(ref longestPauseTicks))
                Interlocked.Exchange(ref longestPauseTicks, pause);
            (latest, last) = (name, Stopwatch.GetTimestamp());
        }
    }

    /// <summary>Checks both kinds of consistent read: a get from storage, and a list from the watch cache.</summary>
    async Task ReadAsync(Server server)
    {
        while (true)
        {
            await Task.Delay(Interval, stopping.Token);
            if (latest is not { } name)
                continue;
            if (await server.SendAsync(HttpMethod.Get, $"{Collection}/{name}") is (HttpStatusCode.NotFound, _))
                staleReads.Enqueue($"{server.Name} did not find {name}");
            if (await server.ListAsync($"?fieldSelector=metadata.name%3D{name}") is { } list && !NamesIn(list).Any())
                staleReads.Enqueue($"{server.Name} did not list {name}");
        }
    }

    /// <summary>Lists and then watches as an informer does.</summary>
    async Task WatchAsync(Server server)
    {
        string? version = null;
        while (true)
        {
            if (version is null && await server.ListAsync("") is { } list)
            {
                foreach (var name in NamesIn(list))
                    server.Watched[name] = true;
                version = (string)list["metadata"]!["resourceVersion"]!;
                server.Lists++;
            }
            if (version is not null)
                version = await FollowAsync(server, version);
            await Task.Delay(Interval, stopping.Token);
        }
    }

    /// <summary>
    /// Watches until the stream ends. Returns the version to resume at, or <c>null</c> if it expired.
    /// </summary>
    async Task<string?> FollowAsync(Server server, string version)
    {
        try
        {
            var url = new Uri($"{Collection}?watch=1&resourceVersion={version}", UriKind.Relative);
            using var lines = new StreamReader(await server.Http.GetStreamAsync(url, stopping.Token));
            while (await lines.ReadLineAsync(stopping.Token) is { } line)
            {
                var item = JsonNode.Parse(line)!["object"]!;
                if ((string?)item["kind"] == "Status")
                    return (int?)item["code"] == (int)HttpStatusCode.Gone ? null : version;
                server.Watched[(string)item["metadata"]!["name"]!] = true;
                version = (string)item["metadata"]!["resourceVersion"]!;
            }
        }
        catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
        {
            stopping.Token.ThrowIfCancellationRequested();
        }
        return version;
    }

    static IEnumerable<string> NamesIn(JsonNode list) =>
        list["items"]!.AsArray().Select(item => (string)item!["metadata"]!["name"]!);

    sealed class WriteTurn(SemaphoreSlim writing) : IDisposable
    {
        public void Dispose() => writing.Release();
    }

    sealed record Server(string Name, HttpClient Http)
    {
        public ConcurrentDictionary<string, bool> Watched { get; } = new(StringComparer.Ordinal);

        public int Lists { get; set; }

        public async Task<JsonNode?> ListAsync(string query) =>
            await SendAsync(HttpMethod.Get, Collection + query) is (HttpStatusCode.OK, var body)
                ? JsonNode.Parse(body)
                : null;

        /// <summary>Returns status 503 if no response arrives in time.</summary>
        public async Task<(HttpStatusCode Status, string Body)> SendAsync(
            HttpMethod method,
            string path,
            HttpContent? body = null
        )
        {
            using var timeout = new CancellationTokenSource(RequestTimeout);
            using var request = new HttpRequestMessage(method, path) { Content = body };
            try
            {
                using var response = await Http.SendAsync(request, timeout.Token);
                return (response.StatusCode, await response.Content.ReadAsStringAsync(timeout.Token));
            }
            catch (Exception e) when (e is HttpRequestException or IOException or OperationCanceledException)
            {
                return (HttpStatusCode.ServiceUnavailable, "");
            }
        }
    }
}
