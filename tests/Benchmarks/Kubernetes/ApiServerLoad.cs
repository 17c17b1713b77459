using System.Diagnostics;

namespace Benchmarks;

/// <summary>
/// The requests and watches on one control plane, and their results. Requests arrive at fixed average rates, regardless
/// of how long earlier ones take, so that the latencies of different servers can be compared.
/// </summary>
sealed class ApiServerLoad(RealControlPlane plane) : IDisposable
{
    /// <summary>
    /// Kubernetes 1.34 serves even paginated lists from its watch cache, and reads only the current revision from the
    /// storage. Without the cache for PodTemplates, their lists show the cost of reading the storage.
    /// </summary>
    public const string ApiServerFlag = "--watch-cache-sizes=podtemplates#0";

    const int Objects = 1_000;
    const int PageSize = 500;
    const int Watchers = 20;
    const string Listed = "namespaces/default/pods",
        Templates = "namespaces/default/podtemplates",
        Created = "namespaces/created/pods";

    static readonly string Delivery = $"write until its event arrives, {Watchers} watchers";
    static readonly TimeSpan DeliveryLimit = TimeSpan.FromSeconds(30);

    readonly ApiClient client = new(plane);
    int createdPods;
    int writes;

    public Target Target => plane.Target;

    /// <summary>The latencies in all rounds since the last <see cref="Reset"/>.</summary>
    public Latencies Latencies { get; private set; } = new();

    /// <summary>The CPU time of all members in those rounds.</summary>
    public TimeSpan Cpu { get; private set; }
    public TimeSpan Elapsed { get; private set; }
    public int ResumedWatches { get; private set; }

    /// <summary>The kinds of latency, in the order in which they are reported.</summary>
    public IEnumerable<string> Kinds => Requests.Select(request => request.Kind).Append(Delivery);

    (string Kind, double PerSecond, Func<int, CancellationToken, Task> Send)[] Requests =>
        [
            ("create a Pod", 15, (_, stop) => WriteAsync(client.CreateAsync(Created, Pods.Pod(createdPods++), stop))),
            ("update a Pod", 15, (n, stop) =>
                WriteAsync(client.PatchAsync($"{Listed}/{Pods.NameOf(n)}", Pods.Patch(), stop))
            ),
            ("get a Pod", 40, (n, stop) => client.GetAsync($"{Listed}/{Pods.NameOf(n)}", stop)),
            ($"list {Objects:N0} Pods", 0.5, (_, stop) => ListAsync(Listed, 0, stop)),
            ($"list {Objects:N0} Pods in pages of {PageSize}", 0.5, (_, stop) => ListAsync(Listed, PageSize, stop)),
            ($"list {Objects:N0} PodTemplates in pages, without the watch cache", 0.5, (_, stop) =>
                ListAsync(Templates, PageSize, stop)
            ),
        ];

    /// <summary>
    /// Creates the objects that are read and updated, and returns the average size of a Pod in bytes.
    /// </summary>
    public async Task<int> FillAsync(CancellationToken stop)
    {
        await client.CreateAsync("namespaces", """{"metadata": {"name": "created"}}""", stop);
        await Parallel.ForAsync(
            0,
            Objects,
            new ParallelOptions { MaxDegreeOfParallelism = 8, CancellationToken = stop },
            async (number, token) =>
            {
                await client.CreateAsync(Listed, Pods.Pod(number), token);
                await client.CreateAsync(Templates, Pods.Template(number), token);
            }
        );
        return (await client.ListAsync(Listed, 0, "", stop)).Bytes / Objects;
    }

    public void Reset() => (Latencies, Cpu, Elapsed, ResumedWatches) = (new(), default, default, 0);

    /// <summary>Sends requests for the duration, and waits for all responses and watch events.</summary>
    /// <param name="seed">Determines the arrival times and the objects.</param>
    /// <exception cref="IOException">A request or a watch failed.</exception>
    /// <exception cref="TimeoutException">A watcher did not receive every write.</exception>
    public async Task RunRoundAsync(TimeSpan duration, int seed, CancellationToken stop)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(stop);
        var version = (await client.ListAsync("pods", limit: 1, "", stop)).ResourceVersion;
        (writes, var events) = (0, 0);
        var watchers = Enumerable.Range(0, Watchers).Select(_ => new PodWatcher(client, version, Record)).ToList();
        var watching = Task.WhenAny(watchers.Select(watcher => watcher.RunAsync(end.Token)));
        try
        {
            await Task.WhenAny(watching, Task.WhenAll(watchers.Select(watcher => watcher.Opened)));
            var (started, cpu) = (Stopwatch.GetTimestamp(), Target.Cpu());
            await SendAsync(duration, new(seed), stop);
            while (Volatile.Read(ref events) < writes * Watchers)
            {
                if (watching.IsCompleted)
                    await await watching;
                if (Stopwatch.GetElapsedTime(started) > duration + DeliveryLimit)
                    throw new TimeoutException($"Only {events} of {writes * Watchers} watch events have arrived.");
                await Task.Delay(10, stop);
            }
            (Cpu, Elapsed) = (Cpu + Target.Cpu() - cpu, Elapsed + Stopwatch.GetElapsedTime(started));
            ResumedWatches += watchers.Sum(watcher => watcher.Resumptions);
        }
        finally
        {
            await end.CancelAsync();
        }

        void Record(ReadOnlySpan<byte> pod)
        {
            Latencies.Record(Delivery, Pods.SentAt(pod));
            Interlocked.Increment(ref events);
        }
    }

    public void Dispose() => client.Dispose();

    /// <summary>
    /// Each request starts at a random time within its own interval. With even spacing, the same kinds of request would
    /// always collide.
    /// </summary>
    async Task SendAsync(TimeSpan duration, Random random, CancellationToken stop)
    {
        var schedule = Requests
            .SelectMany(request =>
                Enumerable
                    .Range(0, (int)Math.Ceiling(duration.TotalSeconds * request.PerSecond))
                    .Select(n => (At: TimeSpan.FromSeconds((n + random.NextDouble()) / request.PerSecond), request))
            )
            .OrderBy(arrival => arrival.At)
            .ToList();
        var (started, running) = (Stopwatch.GetTimestamp(), new List<Task>());
        foreach (var (at, (kind, _, send)) in schedule)
        {
            if (at - Stopwatch.GetElapsedTime(started) is { Ticks: > 0 } early)
                await Task.Delay(early, stop);
            running.Add(MeasureAsync(kind, send));
        }
        await Task.WhenAll(running);

        async Task MeasureAsync(string kind, Func<int, CancellationToken, Task> send)
        {
            var sent = Stopwatch.GetTimestamp();
            await send(random.Next(Objects), stop);
            Latencies.Record(kind, sent);
        }
    }

    Task WriteAsync(Task request)
    {
        writes++;
        return request;
    }

    async Task ListAsync(string path, int limit, CancellationToken stop)
    {
        var (items, token) = (0, "");
        do
        {
            var page = await client.ListAsync(path, limit, token, stop);
            (items, token) = (items + page.Items, page.Continue);
        } while (token != "");
        if (items != Objects)
            throw new IOException($"A list of {path} returned {items} objects instead of {Objects}.");
    }
}
