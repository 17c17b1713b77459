using System.Diagnostics;
using System.Net;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Measures the intervals without an acknowledged write while a large store serves a steady load and compacts
/// periodically. Puts and reads go to random keys.
/// </summary>
sealed class EnduranceBenchmark(Options options, int keys)
{
    const int PutsPerRead = 4;
    const int MinCompactions = 5;
    static readonly TimeSpan RampUpDuration = TimeSpan.FromSeconds(2);
    static readonly TimeSpan SampleInterval = TimeSpan.FromSeconds(1);

    /// <summary>The interval at which kube-apiserver compacts by default.</summary>
    static readonly TimeSpan MaxCompactionInterval = TimeSpan.FromMinutes(5);

    readonly EnduranceResults results = new(keys, options.Budgets is [var budget] ? $"{budget:N0} MiB" : "none");

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        var directory = Directory.CreateDirectory(options.DirectoryPath).FullName;
        string[] flags = ["--quota-backend-bytes", "68719476736"];
        using var certificates = options.Plaintext ? null : new ClusterCertificates();
        await using var cluster = LoopbackCluster.Create(Product.Store, 1, directory, certificates, flags);
        if (options.Budgets is [var budget])
            cluster.LimitMemory(budget);
        var dataset = new ReusableDataset(directory, keys);
        await dataset.StartAsync(cluster, options.Members.Max(), cancellationToken);
        WorkloadBenchmark.Log($"{cluster.Members.Count} members with {keys:N0} keys are ready");
        await MeasureAsync(cluster, await cluster.LeaderAsync(cancellationToken), cancellationToken);
        return results.Render();
    }

    async Task MeasureAsync(LoopbackCluster cluster, MemberProcess leader, CancellationToken cancellationToken)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var puts = new ObservedWorkload(new PutWorkload(keys, ReusableDataset.KeyOf), results.Writes);
        var reads = new GetWorkload(keys, ReusableDataset.KeyOf, ReusableDataset.ValueBytes);
        Task[] tasks =
        [
            OnThread(() => results.Puts = Load(puts, options.Rate)),
            OnThread(() => results.Reads = Load(reads, options.Rate / PutsPerRead)),
            OnThread(() => results.Machine.ProbeScheduler(end.Token)),
            OnThread(() => results.Machine.ProbeDisk(cluster.DirectoryPath, end.Token)),
            CompactAsync(leader, end.Token),
            .. cluster.Members.Select(member => SampleAsync(member, end.Token)),
        ];
        await Task.Delay(RampUpDuration, cancellationToken);
        var started = Stopwatch.GetTimestamp();
        // A task ends early only if it fails.
        await Task.WhenAny([Task.Delay(options.Endurance, end.Token), .. tasks]);
        results.Measured = new(started, Stopwatch.GetTimestamp());
        await end.CancelAsync();
        await Task.WhenAll(tasks);
        // Count a stall that lasted until the end.
        results.Writes.Mark();

        LoadResult Load(IWorkload workload, double perSecond)
        {
            IPEndPoint[] servers = [new(IPAddress.Loopback, leader.ClientPort)];
            using var loop = new LoadLoop(servers, workload, 2, 32, certificates: cluster.Certificates)
            {
                PerSecond = perSecond,
            };
            return loop.RunWhile(RampUpDuration, _ => !end.IsCancellationRequested, () => { }, () => { });
        }
    }

    /// <summary>Compacts to the revision that was current one interval earlier, as kube-apiserver does.</summary>
    async Task CompactAsync(MemberProcess leader, CancellationToken end)
    {
        var interval = TimeSpan.FromTicks(
            Math.Min(MaxCompactionInterval.Ticks, options.Endurance.Ticks / (MinCompactions + 1))
        );
        var kv = new KV.KVClient(leader.Channel);
        // The revision before the first put may already be compacted.
        await DelayAsync(RampUpDuration, end);
        for (var revision = await RevisionAsync(); await DelayAsync(interval, end); revision = await RevisionAsync())
        {
            await kv.CompactAsync(new() { Revision = revision }, cancellationToken: CancellationToken.None);
            results.Compactions++;
        }

        async Task<long> RevisionAsync() => (await leader.StatusAsync(CancellationToken.None)).Header.Revision;
    }

    async Task SampleAsync(MemberProcess member, CancellationToken end)
    {
        using var http = new HttpClient(member.NewHandler());
        List<MemberSample> samples = [];
        results.Members.Add((member.Name, samples));
        do samples.Add(await MemberSample.TakeAsync(member, http, CancellationToken.None));
        while (await DelayAsync(SampleInterval, end));
        samples.Add(await MemberSample.TakeAsync(member, http, CancellationToken.None));
    }

    /// <summary>Waits, and returns whether the measurement is still running.</summary>
    static async Task<bool> DelayAsync(TimeSpan delay, CancellationToken end)
    {
        await Task.Delay(delay, end).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return !end.IsCancellationRequested;
    }

    static Task OnThread(Action run) =>
        Task.Factory.StartNew(run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    sealed class ObservedWorkload(IWorkload workload, Gaps responses) : IWorkload
    {
        public string Path => workload.Path;

        public int Write(int slot, Span<byte> to) => workload.Write(slot, to);

        public bool Accept(int slot, ReadOnlySpan<byte> head, int length)
        {
            var isAccepted = workload.Accept(slot, head, length);
            if (isAccepted)
                responses.Mark();
            return isAccepted;
        }
    }
}
