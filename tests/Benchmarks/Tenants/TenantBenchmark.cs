using System.Text;
using static Benchmarks.WorkloadBenchmark;

namespace Benchmarks;

/// <summary>Measures the isolation, memory usage and throughput of tenants on three members with TLS.</summary>
sealed class TenantBenchmark(Options options)
{
    public const int Size = 3;

    const int EtcdClusters = 2;
    const int IdleTenantsPerTenant = 50;
    const int DeletedKeysPerTenant = 2_000;
    const double MiB = 1 << 20;

    readonly StringBuilder table = new("\n### Tenants\n\n| metric | goal | measured | result |\n|---|---|---|---|\n");

    TimeSpan PhaseDuration => 10 * options.MeasurementDuration;

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        // Clusters with TLS keep their data in the temporary directory, which may not be on a disk.
        Environment.SetEnvironmentVariable("TMPDIR", Directory.CreateDirectory(options.DirectoryPath).FullName);
        if (options.Tenants > 0)
            await MeasureControlPlanesAsync(cancellationToken);
        if (options.Attacks.Count > 0)
            await new AttackBenchmark(options, Add).RunAsync(cancellationToken);
        return table.ToString();
    }

    async Task MeasureControlPlanesAsync(CancellationToken cancellationToken)
    {
        var resident = await MeasureIsolationAsync(cancellationToken);
        if (options.Targets.Contains(Product.Etcd))
        {
            var etcd = options.Tenants * await MeasureEtcdAsync(cancellationToken);
            Add($"memory / etcd ({resident / MiB:N0} MiB / {etcd / MiB:N0} MiB)", Goal.AtMost(0.1), resident / etcd);
        }
        await MeasureIdleAsync(IdleTenantsPerTenant * options.Tenants, cancellationToken);
        await new TenantThroughput(options, Add).RunAsync(cancellationToken);
    }

    void Add(string metric, Goal goal, double value)
    {
        var row = $"| {metric} | {goal} | {value:#,0.###} | {(goal.IsMetBy(value) ? "pass" : "**miss**")} |";
        Log(row);
        table.AppendLine(row);
    }

    /// <summary>Returns the resident memory of all members before the disturbances, in bytes.</summary>
    async Task<long> MeasureIsolationAsync(CancellationToken cancellationToken)
    {
        Log($"starting {options.Tenants} control planes");
        await using var cluster = await TenantCluster.StartAsync(Size, tls: true, cancellationToken);
        var names = Enumerable.Range(0, options.Tenants).Select(Disturbances.NameOf).ToList();
        await CreateAsync(cluster, names, cancellationToken);
        var planes = names.ConvertAll(name => new ControlPlane(cluster.Members, name));
        try
        {
            await Parallel.ForEachAsync(planes, cancellationToken, async (plane, token) =>
                await plane.StartAsync(token)
            );
            var warmUp = await WriteDuringAsync(planes, Task.Delay(options.WarmUpDuration, cancellationToken));
            var quiet = await WriteDuringAsync(planes, Task.Delay(PhaseDuration, cancellationToken));
            var resident = ResidentBytes(cluster.Members);
            var disturbances = new Disturbances(cluster, planes, DeletedKeysPerTenant * options.Tenants);
            await disturbances.PrepareAsync(options.FloodLimit, cancellationToken);
            var disturbed = await WriteDuringAsync(planes, disturbances.RunAsync(2 * PhaseDuration, cancellationToken));

            var others = planes[Disturbances.Count..];
            var errors = warmUp.Failures + quiet.Failures + disturbed.Failures + others.Sum(each => each.BrokenWatches);
            var (before, after) = (P99(quiet), P99(disturbed));
            Add($"errors of the other {others.Count} tenants", Goal.AtMost(0), errors);
            Add($"their p99, disturbed / quiet ({after:F1} ms / {before:F1} ms)", Goal.AtMost(2), after / before);
            return resident;
        }
        finally
        {
            planes.ForEach(plane => plane.Dispose());
        }

        static double P99(Latencies latencies) => latencies.Kinds.Values.Single().At(0.99).TotalMilliseconds;
    }

    /// <summary>Runs all control planes until a task ends, and returns the latencies of the undisturbed ones.</summary>
    static async Task<Latencies> WriteDuringAsync(List<ControlPlane> planes, Task phase)
    {
        var (disturbed, others) = (new Latencies(), new Latencies());
        using var end = new CancellationTokenSource();
        var writing = Task.WhenAll(
            planes.Select(
                (plane, index) => plane.WriteAsync(index < Disturbances.Count ? disturbed : others, end.Token)
            )
        );
        await phase.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await end.CancelAsync();
        await Task.WhenAll(writing, phase);
        Log($"other tenants: {others}");
        return others;
    }

    /// <summary>Returns the average resident memory of an etcd cluster with one control plane, in bytes.</summary>
    async Task<double> MeasureEtcdAsync(CancellationToken cancellationToken)
    {
        Log($"starting {EtcdClusters} etcd clusters");
        return (await Task.WhenAll(Enumerable.Range(0, EtcdClusters).Select(_ => MeasureAsync()))).Average();

        async Task<long> MeasureAsync()
        {
            using var certificates = new ClusterCertificates();
            await using var etcd = await LoopbackCluster.StartAsync(
                Product.Etcd,
                Size,
                certificates,
                cancellationToken
            );
            using var plane = new ControlPlane(etcd, "apiserver");
            await plane.StartAsync(cancellationToken);
            using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            end.CancelAfter(options.WarmUpDuration + PhaseDuration);
            await plane.WriteAsync(new(), end.Token);
            return ResidentBytes(etcd);
        }
    }

    /// <summary>Creates tenants, of which every hundredth writes and reads a key to show that they work.</summary>
    async Task MeasureIdleAsync(int count, CancellationToken cancellationToken)
    {
        Log($"creating {count:N0} idle tenants");
        await using var cluster = await TenantCluster.StartAsync(Size, tls: true, cancellationToken);
        var before = cluster.Members.Members.Select(member => member.ResidentBytes()).ToList();
        var names = Enumerable.Range(0, count).Select(Disturbances.NameOf).ToList();
        await CreateAsync(cluster, names, cancellationToken);
        foreach (var (index, sample) in names.Chunk(100).Index())
        {
            using var client = await cluster.ConnectAsync(sample[^1], member: index % Size);
            await client.PutAsync("name", client.User);
            if (await client.GetAsync("name") != client.User)
                throw new IOException($"{client.User} did not read its own key.");
        }
        var growth = cluster.Members.Members.Zip(before, (member, bytes) => member.ResidentBytes() - bytes).Max();
        Add($"KiB per member for each of {count:N0} idle tenants", Goal.AtMost(100), growth / 1024.0 / count);
    }

    static Task CreateAsync(TenantCluster cluster, List<string> names, CancellationToken cancellationToken) =>
        Parallel.ForEachAsync(
            names,
            new ParallelOptions { MaxDegreeOfParallelism = 16, CancellationToken = cancellationToken },
            async (name, token) =>
                await cluster.Root.Tenants.CreateAsync(
                    new() { Name = name, Users = { name } },
                    cancellationToken: token
                )
        );

    static long ResidentBytes(LoopbackCluster cluster) => cluster.Members.Sum(member => member.ResidentBytes());
}
