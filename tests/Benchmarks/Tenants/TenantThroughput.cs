using System.Diagnostics;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Measures what tenants cost each request, by running two clients in alternating rounds. A TLS client uses much of the
/// CPU time, which hides differences in throughput, so the members' CPU time per request is compared as well.
/// </summary>
/// <param name="report">Receives the name, goal and value of each result.</param>
sealed class TenantThroughput(Options options, Action<string, Goal, double> report)
{
    const int Connections = 6,
        Outstanding = 64,
        ValueBytes = 512;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        await CompareWithUserAsync(cancellationToken);
        if (options.Baseline is { } baseline)
            await CompareWithBaselineAsync(baseline, cancellationToken);
    }

    async Task CompareWithUserAsync(CancellationToken cancellationToken)
    {
        await using var cluster = await TenantCluster.StartAsync(TenantBenchmark.Size, tls: true, cancellationToken);
        await cluster.CreateTenantAsync("tenant", new() { WriteBytesPerSecond = -1 });
        await cluster.Root.Auth.RoleAddAsync(new() { Name = "registry" }, cancellationToken: cancellationToken);
        await cluster.GrantPrefixAsync("registry", "/registry/");
        await cluster.AddUserAsync("user", "registry");
        using var tenant = new Side(cluster.Members, "tenant");
        using var user = new Side(cluster.Members, "user");
        await CompareAsync("tenant / user with a role", tenant, user, cancellationToken);

        var neighbor = await cluster.CreateTenantAsync("neighbor");
        UserClient[] neighbors =
        [
            neighbor,
            await cluster.ConnectAsync("neighbor", 1),
            await cluster.ConnectAsync("neighbor", 2),
        ];
        using var shared = new Side(cluster.Members, "tenant") { Neighbors = neighbors };
        await CompareAsync("with a quiet neighbor / alone", shared, tenant, cancellationToken, tolerance: 0.1);

        await using var agent = await StartAgentAsync(cluster);
        using var backedUp = new Side(cluster.Members, "tenant") { Agent = agent };
        await CompareAsync("with the backup agent / alone", backedUp, tenant, cancellationToken, tolerance: 0.1);
    }

    /// <summary>Starts an agent, and pauses it after its full backup.</summary>
    static async Task<MemberProcess> StartAgentAsync(TenantCluster cluster)
    {
        // The agent of the follower with the lowest ID is the active one.
        var statuses = await Task.WhenAll(cluster.Members.Members.Select(member => member.StatusAsync()));
        var active = statuses
            .Index()
            .MinBy(each => (each.Item.Leader == each.Item.Header.MemberId, each.Item.Header.MemberId))
            .Index;
        var root = await cluster.ConnectAsync("root", active);
        var agent = new BackupAgent(cluster.Members[active], null, root.Flags).Process;
        await agent.WaitForLogAsync("full backup completed", within: TimeSpan.FromMinutes(5));
        agent.Pause();
        return agent;
    }

    async Task CompareWithBaselineAsync(string program, CancellationToken cancellationToken)
    {
        using var certificates = new ClusterCertificates();
        await using var current = LoopbackCluster.Create(Product.Store, TenantBenchmark.Size, certificates);
        await using var baseline = LoopbackCluster.Create(Product.Store, TenantBenchmark.Size, certificates);
        foreach (var member in baseline.Members)
            member.Program = program;
        foreach (var member in current.Members.Concat(baseline.Members))
            member.Start();
        await current.WaitUntilReadyAsync(cancellationToken);
        await baseline.WaitUntilReadyAsync(cancellationToken);
        using var measured = new Side(current, "current");
        using var reference = new Side(baseline, "baseline");
        await CompareAsync("no tenants / baseline", measured, reference, cancellationToken);
    }

    async Task CompareAsync(
        string name,
        Side measured,
        Side reference,
        CancellationToken cancellationToken,
        double tolerance = 0.05
    )
    {
        foreach (var workload in new[] { "put", "get" })
        {
            Side[] sides = [measured, reference];
            foreach (var side in sides)
                await side.RunAsync(workload, options.WarmUpDuration / 4, cancellationToken);
            var totals = sides.ToDictionary(
                side => side,
                _ => new Measurement(Contender.Store, TenantBenchmark.Size, workload, Outstanding)
            );
            // The order alternates as well, because the data grows from round to round.
            for (var round = 0; round < 2 * options.Rounds; round++, Array.Reverse(sides))
                foreach (var side in sides)
                {
                    // A resumed agent first backs up the other side's writes, which are not part of its cost.
                    if (side.Agent is not null)
                        await side.RunAsync(workload, options.MeasurementDuration, cancellationToken);
                    var (load, cpu) = await side.RunAsync(workload, options.MeasurementDuration, cancellationToken);
                    totals[side].Add(load, cpu);
                }
            var (a, b) = (totals[measured], totals[reference]);
            report(
                $"{workload} throughput, {name} ({a.PerSecond:N0} / {b.PerSecond:N0})",
                Goal.AtLeast(1 - tolerance),
                a.PerSecond / b.PerSecond
            );
            report($"{workload} CPU per request, {name}", Goal.AtMost(1 + tolerance), a.CpuSeconds / b.CpuSeconds);
        }
    }

    /// <summary>One client of the comparison.</summary>
    sealed class Side(LoopbackCluster cluster, string user) : IDisposable
    {
        readonly ControlPlane client = new(cluster, user, Connections);

        /// <summary>The clients that each write twice a second during a round.</summary>
        public UserClient[] Neighbors { get; init; } = [];

        /// <summary>The agent that runs during a round.</summary>
        public MemberProcess? Agent { get; init; }

        TimeSpan Cpu => cluster.Members.Aggregate(TimeSpan.Zero, (sum, member) => sum + member.Cpu());

        public async Task<(LoadResult Load, TimeSpan Cpu)> RunAsync(
            string workload,
            TimeSpan duration,
            CancellationToken cancellationToken
        )
        {
            var (started, cpu, value) = (Stopwatch.GetTimestamp(), Cpu, ControlPlane.Value(ValueBytes));
            Agent?.Resume();
            var quiet = Task.WhenAll(Neighbors.Select(WriteRarelyAsync));
            var counts = await Task.WhenAll(
                Enumerable.Range(0, Outstanding).Select(slot => RepeatAsync(client.Kv(slot)))
            );
            var result = (new LoadResult(counts.Sum(), 0, Stopwatch.GetElapsedTime(started), new()), Cpu - cpu);
            Agent?.Pause();
            await quiet;
            return result;

            async Task WriteRarelyAsync(UserClient neighbor)
            {
                while (Stopwatch.GetElapsedTime(started) < duration)
                    await Task.WhenAll(neighbor.PutAsync("heartbeat"), Task.Delay(500, cancellationToken));
            }

            async Task<long> RepeatAsync(KV.KVClient kv)
            {
                var count = 0L;
                for (; Stopwatch.GetElapsedTime(started) < duration; count++)
                {
                    cancellationToken.ThrowIfCancellationRequested();
                    var key = ControlPlane.KeyOf(Random.Shared.Next(ControlPlane.Objects));
                    if (workload == "put")
                        await kv.PutAsync(
                            new() { Key = key, Value = value },
                            cancellationToken: CancellationToken.None
                        );
                    else
                        await kv.RangeAsync(new() { Key = key }, cancellationToken: CancellationToken.None);
                }
                return count;
            }
        }

        public void Dispose() => client.Dispose();
    }
}
