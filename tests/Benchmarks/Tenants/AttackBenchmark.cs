using System.Diagnostics;
using Grpc.Core;
using Testing.State;
using static Benchmarks.WorkloadBenchmark;

namespace Benchmarks;

/// <summary>Measures what each attack of a <see cref="HostileTenant"/> costs a light tenant.</summary>
/// <param name="report">Receives the name, goal and value of each result.</param>
sealed class AttackBenchmark(Options options, Action<string, Goal, double> report)
{
    const int UnreadStreams = 40;

    TimeSpan Duration => 5 * options.MeasurementDuration;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var quiet = await MeasureAsync(_ => Task.Delay(Duration, cancellationToken), cancellationToken);
        var errors = quiet.Errors;
        var goal = Goal.AtMost(Math.Max(3 * P99(quiet), 100));
        report("p99 of a light tenant in ms, no attack", goal, P99(quiet));
        foreach (var name in options.Attacks)
        {
            var attacked = await MeasureAsync(cluster => RunAttackerAsync(cluster, name), cancellationToken);
            errors += attacked.Errors;
            report($"p99 of a light tenant in ms, {name}", goal, P99(attacked));
        }
        report("errors of the light tenant and of root", Goal.AtMost(0), errors);
        await MeasureUnreadStreamsAsync(cancellationToken);

        static double P99(Bystanders bystanders) => Math.Round(bystanders.Light.Latency(0.99).TotalMilliseconds);
    }

    /// <summary>Each attack gets a new cluster, in which the attacker's allowances and burst are unused.</summary>
    static Task<TenantCluster> StartAsync(CancellationToken cancellationToken) =>
        TenantCluster.StartAsync(TenantBenchmark.Size, tls: false, cancellationToken, "--memory-budget=512MiB");

    static async Task<Bystanders> MeasureAsync(Func<TenantCluster, Task> attack, CancellationToken cancellationToken)
    {
        await using var cluster = await StartAsync(cancellationToken);
        await cluster.CreateTenantAsync(Bystanders.TenantName);
        var bystanders = new Bystanders(cluster);
        await bystanders.RunDuringAsync(attack(cluster));
        Log($"{bystanders}");
        return bystanders;
    }

    async Task RunAttackerAsync(TenantCluster cluster, string name) =>
        Log($"{name}: {await new Attackers(name, Duration, Seed: 0).RunAsync(cluster, count: 1)}");

    async Task MeasureUnreadStreamsAsync(CancellationToken cancellationToken)
    {
        await using var cluster = await StartAsync(cancellationToken);
        var slow = await CreateAsync("slow");
        var other = await CreateAsync("other");
        await ListAsync();
        var alone = await ListAsync();
        var unread = Enumerable.Range(0, UnreadStreams).Select(_ => Open(slow)).ToList();
        await Task.WhenAll(unread.Select(stream => stream.ResponseHeadersAsync));
        var delayed = await ListAsync();
        unread.ForEach(stream => stream.Dispose());
        report(
            $"delay of a list by {UnreadStreams} unread RangeStreams in ms ({delayed} ms - {alone} ms)",
            Goal.AtMost(1_000),
            delayed - alone
        );

        async Task<UserClient> CreateAsync(string name)
        {
            var tenant = await cluster.CreateTenantAsync(name);
            for (var key = 0; key < 1_000; key++)
                await tenant.PutAsync($"k{key}", new string('v', 20_000));
            return tenant;
        }

        AsyncServerStreamingCall<Store.Protocol.Etcdserverpb.RangeStreamResponse> Open(UserClient tenant) =>
            tenant.Kv.RangeStream(Operations.Prefix("k"), cancellationToken: cancellationToken);

        async Task<long> ListAsync()
        {
            var elapsed = Stopwatch.StartNew();
            using var list = Open(other);
            await list.ResponseStream.ReadAllAsync(cancellationToken).CountAsync(cancellationToken);
            return elapsed.ElapsedMilliseconds;
        }
    }
}
