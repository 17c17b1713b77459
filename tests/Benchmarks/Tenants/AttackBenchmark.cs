using System.Diagnostics;
using Grpc.Core;
using Testing.State;
using static Benchmarks.WorkloadBenchmark;

namespace Benchmarks;

/// <summary>Measures what each attack of a <see cref="HostileTenant"/> costs a light tenant.</summary>
/// <param name="report">Receives the name, goal and value of each result.</param>
sealed class AttackBenchmark(Options options, Action<string, Goal, double> report)
{
    public const string AttackerCommand = "attack-as-tenant";

    const int UnreadStreams = 40;

    int Seconds => (int)(5 * options.MeasurementDuration.TotalSeconds);

    /// <summary>
    /// Runs one attack. It has its own process, so that its garbage collections and its thread pool do not delay the
    /// client that measures.
    /// </summary>
    public static async Task AttackAsync(string name, int seconds, string token, string[] urls)
    {
        var members = Array.ConvertAll(urls, url => UserClient.FromToken(url, token));
        var outcomes = new Outcomes();
        using var end = new CancellationTokenSource(TimeSpan.FromSeconds(seconds));
        var attack = HostileTenant.Attacks.Single(each => each.Name == name);
        await attack.Run(new HostileTenant(members, new Random(0), outcomes, end.Token));
        Console.Write(outcomes);
    }

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        var quiet = await MeasureAsync(_ => Task.Delay(Seconds * 1_000, cancellationToken), cancellationToken);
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
        using var end = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var running = bystanders.RunAsync(end.Token);
        await attack(cluster);
        await end.CancelAsync();
        await running;
        Log($"{bystanders}");
        return bystanders;
    }

    async Task RunAttackerAsync(TenantCluster cluster, string name)
    {
        var attacker = await cluster.CreateTenantAsync("evil");
        var urls = cluster.Members.Members.Select(member => member.ClientUrl);
        string[] arguments = [AttackerCommand, name, $"{Seconds}", attacker.Token!, .. urls];
        var result = await Shell.RunAsync(
            Environment.ProcessPath!,
            arguments,
            null,
            TimeSpan.FromSeconds(Seconds + 60)
        );
        Log($"{name}: {result.Succeeded().Output}");
    }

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
