using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Etcdserverpb;
using static Benchmarks.WorkloadBenchmark;

namespace Benchmarks;

/// <summary>Runs the load of one modeled cluster on three members of one product.</summary>
/// <param name="endpoints">The three members to which the API servers connect. A member may be repeated.</param>
sealed class NodesRun(
    Options options,
    Target target,
    IReadOnlyList<MemberProcess> endpoints,
    int nodes,
    CancellationTokenSource end
)
{
    const int ApiServers = 3,
        FillBytes = 500_000,
        MaxFillKeys = 100;

    static readonly TimeSpan Period = TimeSpan.FromSeconds(10);

    /// <summary>A run ends early if a write waits this long, because the members no longer keep up.</summary>
    static readonly TimeSpan MaxBacklog = TimeSpan.FromSeconds(30);

    /// <summary>How long a restarting member is down, which is about the time to replace its pod.</summary>
    static readonly TimeSpan Absence = TimeSpan.FromSeconds(15);

    readonly CancellationToken stop = end.Token;
    readonly MemberUsage usage = new([.. target.Cluster.Members]);
    readonly NodeLoad load = new(
        new(target.Cluster, endpoints, end.Token),
        [
            Resource.Leases(nodes),
            Resource.Nodes(nodes, options.GpuNodes ? 55_000 : 10_000),
            Resource.Pods(nodes * options.PodsPerNode),
            Resource.Events(),
        ],
        new()
    );
    readonly List<Task> background = [];

    /// <summary>The initial members. The operations add another one for a while.</summary>
    MemberProcess[] Members { get; } = [.. target.Cluster.Members];

    /// <summary>Runs while the load is measured, until it is canceled.</summary>
    public Func<CancellationToken, Task> Observer { get; init; } = _ => Task.CompletedTask;

    TimeSpan CompactionInterval => TimeSpan.FromMinutes(Math.Min(5, options.NodesDuration.TotalMinutes / 2));

    /// <summary>
    /// Kubernetes compacts to the revision of its previous round, so the first history is removed after two intervals.
    /// With this warm-up, that happens two minutes before the end of a ten-minute run.
    /// </summary>
    TimeSpan WarmUp => CompactionInterval * 0.4;

    /// <summary>Writes the objects that exist before the load starts.</summary>
    public async Task FillAsync()
    {
        foreach (var resource in load.Resources)
            await FillAsync(resource);
    }

    public Task<NodesResult> RunAsync() =>
        DriveAsync(async apiServer =>
        {
            await MeasureAsync(WarmUp, Task.CompletedTask);
            var disturbances = DisturbAsync(apiServer);
            background.AddRange(disturbances, Observer(stop));
            return await MeasureAndDrainAsync(disturbances);
        });

    /// <summary>Applies the load until <paramref name="work"/> has completed.</summary>
    public Task<T> DriveAsync<T>(Func<Task<T>> work) => DriveAsync(_ => work());

    /// <summary>Returns the results since the previous call.</summary>
    public async Task<LoadPeriod> TakePeriodAsync()
    {
        await Task.WhenAll(background.Where(task => task.IsFaulted));
        return await load.Loop.InvokeAsync(() => load.TakePeriod(isLast: false));
    }

    /// <param name="work">Receives the source that stops the first API server.</param>
    async Task<T> DriveAsync<T>(Func<CancellationTokenSource, Task<T>> work)
    {
        background.Add(
            Task.Factory.StartNew(
                () => load.Loop.Run(load.Tick),
                CancellationToken.None,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            )
        );
        using var restart = CancellationTokenSource.CreateLinkedTokenSource(stop);
        try
        {
            for (var number = 0; number < ApiServers; number++)
                await StartApiServerAsync(number, number == 0 ? restart.Token : stop);
            background.AddRange(CompactAsync(), GrantLeasesAsync());
            await load.Loop.InvokeAsync(load.Start);
            return await work(restart);
        }
        finally
        {
            await end.CancelAsync();
            await Task.WhenAll(background).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    async Task FillAsync(Resource resource)
    {
        var (kv, random) = (new KV.KVClient(target.Leader.Channel), new Random(3));
        var batches = resource.Objects.Chunk(Math.Min(MaxFillKeys, FillBytes / resource.ValueBytes));
        foreach (var batch in batches)
        {
            var puts = batch.Select(each => new RequestOp
            {
                RequestPut = new()
                {
                    Key = each.Key,
                    Value = UnsafeByteOperations.UnsafeWrap(load.Text.Slice((uint)random.Next(), resource.ValueBytes)),
                },
            });
            var request = new TxnRequest { Success = { puts } };
            // etcd can time out while its database grows to gigabytes. The fill is not measured.
            var response = await Wait.ForAsync(
                () => kv.TxnAsync(request, cancellationToken: stop).ResponseAsync,
                _ => true,
                TimeSpan.FromMinutes(2),
                isTransient: error => error is RpcException { StatusCode: StatusCode.Unavailable }
            );
            Array.ForEach(batch, each => each.ModRevision = response.Header.Revision);
        }
        Log($"{target.Contender}: wrote {resource.Objects.Count:N0} objects in {resource.Prefix}");
    }

    async Task StartApiServerAsync(int number, CancellationToken serverEnd)
    {
        var (server, started) = (new ModeledApiServer(load, endpoints, number), Stopwatch.GetTimestamp());
        _ = server.RunAsync(serverEnd);
        await server.Ready.WaitAsync(TimeSpan.FromMinutes(10), stop);
        Log($"{target.Contender}: an API server listed in {Stopwatch.GetElapsedTime(started).TotalSeconds:N1} s");
    }

    async Task<NodesResult> MeasureAndDrainAsync(Task<string> disturbances)
    {
        var (started, generator) = (Stopwatch.GetTimestamp(), Environment.CpuUsage.TotalTime);
        usage.Sample();
        var (total, hasKeptUp) = await MeasureAsync(options.NodesDuration, disturbances, usage.Sample);
        var elapsed = Stopwatch.GetElapsedTime(started);
        var generatorCores = (Environment.CpuUsage.TotalTime - generator) / elapsed;
        await load.Loop.InvokeAsync(load.Stop);
        var missed = await DrainAsync();
        total.Add(await load.Loop.InvokeAsync(() => load.TakePeriod(isLast: true)));
        foreach (var member in Members.Where(_ => hasKeptUp))
            await usage.CountSnapshotsAsync(member, stop);
        var operations = hasKeptUp ? await disturbances : "";
        return new(target.Contender, nodes, total, missed, usage, elapsed, generatorCores, hasKeptUp, operations);
    }

    /// <summary>Measures for the duration, and then until <paramref name="work"/> has completed.</summary>
    async Task<(LoadPeriod Total, bool HasKeptUp)> MeasureAsync(TimeSpan duration, Task work, Action? sample = null)
    {
        var (total, started) = (new LoadPeriod(), Stopwatch.GetTimestamp());
        while (Stopwatch.GetElapsedTime(started) < duration || !work.IsCompleted)
        {
            await Task.Delay(Period, stop);
            await Task.WhenAll(background.Where(task => task.IsFaulted));
            var (period, backlog) = await load.Loop.InvokeAsync(() => (load.TakePeriod(isLast: false), load.Backlog));
            total.Add(period);
            sample?.Invoke();
            Log(
                $"{target.Contender}: {period.Writes.Count:N0} writes, {period.FailedWrites:N0} failed, p99"
                    + $" {period.Writes.At(0.99).TotalMilliseconds:N0} ms, delivery p99"
                    + $" {period.Deliveries.At(0.99).TotalMilliseconds:N0} ms"
            );
            if (backlog > MaxBacklog)
                return (total, false);
        }
        return (total, true);
    }

    /// <summary>Waits for the last responses and events, and returns the number of events that never arrived.</summary>
    async Task<int> DrainAsync()
    {
        for (var started = Stopwatch.GetTimestamp(); ; )
        {
            await Task.Delay(TimeSpan.FromSeconds(2), stop);
            var (backlog, missed) = await load.Loop.InvokeAsync(() => (load.Backlog, load.CountMissedEvents()));
            if ((backlog == TimeSpan.Zero && missed == 0) || Stopwatch.GetElapsedTime(started) > MaxBacklog)
                return missed;
        }
    }

    /// <summary>Runs the selected restarts and operations, and returns the durations of the operations.</summary>
    async Task<string> DisturbAsync(CancellationTokenSource apiServer)
    {
        if (options.Restarts)
            await RestartAsync(apiServer);
        return options.Operations
            ? await new AdministrativeOperations(target, nodes * options.PodsPerNode, stop).RunAsync()
            : "";
    }

    async Task RestartAsync(CancellationTokenSource apiServer)
    {
        await Task.Delay(options.NodesDuration / 10, stop);
        await apiServer.CancelAsync();
        await StartApiServerAsync(0, stop);
        await Task.Delay(options.NodesDuration / 5, stop);
        foreach (var member in Members)
        {
            await usage.CountSnapshotsAsync(member, stop);
            Log($"{target.Contender}: stopping {member.Name}");
            await member.StopAsync(TimeSpan.FromMinutes(2));
            await Task.Delay(Absence, stop);
            member.Start();
            await member.WaitUntilReadyAsync(stop);
            Log($"{target.Contender}: {member.Name} is ready");
            await Task.Delay(Period, stop);
        }
    }

    async Task CompactAsync()
    {
        using var timer = new PeriodicTimer(CompactionInterval);
        var previous = await RevisionAsync();
        while (await timer.WaitForNextTickAsync(stop))
        {
            var (revision, current) = (previous, await RevisionAsync());
            if (target.Contender.Product == Product.Store)
                await usage.SampleStoreAsync();
            Log($"{target.Contender}: compacting revision {revision:N0} of {current:N0}");
            await CallAsync(channel =>
                new KV.KVClient(channel).CompactAsync(new() { Revision = revision }, cancellationToken: stop)
            );
            previous = current;
        }
    }

    /// <summary>An API server attaches at most 1,000 events to a lease of an hour.</summary>
    async Task GrantLeasesAsync()
    {
        for (; ; await Task.Delay(Period, stop))
        {
            var lease = await CallAsync(channel =>
                new Lease.LeaseClient(channel).LeaseGrantAsync(new() { TTL = 3660 }, cancellationToken: stop)
            );
            await load.Loop.InvokeAsync(() => load.Resources[^1].Lease = lease?.ID ?? load.Resources[^1].Lease);
        }
    }

    async Task<long> RevisionAsync()
    {
        var read = ApiServerRequests.CurrentRevision("compact_rev_key");
        var response = await CallAsync(channel => new KV.KVClient(channel).RangeAsync(read, cancellationToken: stop));
        return response?.Header.Revision ?? 0;
    }

    /// <summary>Tries the members in turn. Like an API server, it only logs the errors.</summary>
    async Task<T?> CallAsync<T>(Func<ChannelBase, AsyncUnaryCall<T>> call)
        where T : class
    {
        foreach (var member in Members.Where(member => member.IsRunning))
        {
            try
            {
                return await call(member.Channel);
            }
            catch (RpcException e) when (!stop.IsCancellationRequested)
            {
                Log($"{target.Contender}: {member.Name} responded with {e.Status.Detail}");
            }
        }
        return null;
    }
}
