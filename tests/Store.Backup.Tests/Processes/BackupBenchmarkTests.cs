using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Measures backup duration, backup lag and the effect on write latency. The results are printed, and the assertions
/// are loose enough to pass on a busy host.
/// <para>These environment variables configure the benchmark:</para>
/// <list type="bullet">
/// <item>BACKUP_MIB: the amount of data to write first, in MiB.</item>
/// <item>BACKUP_SECONDS: the duration of each measurement, once with the agent and once without.</item>
/// <item>BACKUP_ROUNDS: the number of alternating rounds, which compensate for changing background load.</item>
/// <item>BACKUP_WRITES: the number of writes per second.</item>
/// <item>BACKUP_LOCATION: the backup directory, which should be on a different disk than the member's data.</item>
/// </list>
/// </summary>
[Tier2]
public sealed class BackupBenchmarkTests(ITestOutputHelper output) : IDisposable
{
    const int ValueBytes = 1024,
        Writers = 32;
    static readonly int WritesPerSecond = ReadSetting("BACKUP_WRITES", 2000);

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-figures-");
    readonly byte[] noise = new byte[1 << 20];

    static int ReadSetting(string variable, int defaultValue) =>
        int.TryParse(Environment.GetEnvironmentVariable(variable), out var number) ? number : defaultValue;

    string Location =>
        Environment.GetEnvironmentVariable("BACKUP_LOCATION") ?? Path.Combine(directory.FullName, "backups");

    [Fact]
    [Soak(Shard.Backups)]
    public async Task Backups_keep_up_with_2000_writes_per_second()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var (mebibytes, window, rounds) = (
            ReadSetting("BACKUP_MIB", 16),
            TimeSpan.FromSeconds(ReadSetting("BACKUP_SECONDS", 4)),
            ReadSetting("BACKUP_ROUNDS", 1)
        );
        new Random(1).NextBytes(noise);
        Directory.CreateDirectory(Location);
        output.WriteLine($"load average before: {File.ReadAllText("/proc/loadavg")}");
        await using (
            var cluster = await LoopbackCluster.StartAsync(
                Product.Store,
                1,
                cancellationToken,
                null,
                ["--quota-backend-bytes=8589934592"]
            )
        )
        {
            await FillAsync(cluster[0], mebibytes, cancellationToken);
            await WriteAsync(cluster[0], TimeSpan.FromSeconds(2), cancellationToken);
            await MeasureFirstFullBackupAsync(cluster[0], window, cancellationToken);
            await MeasureOverheadAsync(cluster[0], window, rounds, cancellationToken);
        }
        await RestoreAsync(cancellationToken);
        output.WriteLine($"load average after: {File.ReadAllText("/proc/loadavg")}");
    }

    /// <summary>
    /// Compares write latency with and without the agent. The agent is suspended during each baseline measurement, so
    /// both measurements of a round are taken seconds apart and all rounds use the same process. This is necessary
    /// because disk and host performance can vary from minute to minute by more than the agent's overhead. A few pauses
    /// can dominate a single round, so the method reports both the median of the rounds and the combined result.
    /// </summary>
    async Task MeasureOverheadAsync(
        MemberProcess member,
        TimeSpan window,
        int rounds,
        CancellationToken cancellationToken
    )
    {
        await using var agent = StartAgent(member);
        await CatchUpAsync(agent, member, cancellationToken);
        List<double> baselineP99 = [],
            agentP99 = [],
            lags = [],
            baselineLatencies = [],
            agentLatencies = [];
        var cpuTime = TimeSpan.Zero;
        for (var round = 0; round < rounds; round++)
        {
            var (stolen, all) = ReadCpuTime();
            await agent.SignalAsync("STOP");
            var without = await WriteAsync(member, window, cancellationToken);
            await agent.SignalAsync("CONT");
            await WriteAsync(member, TimeSpan.FromSeconds(3), cancellationToken);
            var before = agent.CpuTime;
            var with = await WithLagsAsync(agent, lags, () => WriteAsync(member, window, cancellationToken));
            cpuTime += agent.CpuTime - before;
            var (stolenNow, allNow) = ReadCpuTime();
            output.WriteLine(
                $"round {round}: p99 {Percentile(without, 99):0.00} ms without the agent, {Percentile(with, 99):0.00}"
                    + $" ms with the agent; CPU steal time {100.0 * (stolenNow - stolen) / (allNow - all):0.0}%"
            );
            baselineP99.Add(Percentile(without, 99));
            agentP99.Add(Percentile(with, 99));
            baselineLatencies.AddRange(without);
            agentLatencies.AddRange(with);
        }
        var times = baselineP99.Zip(agentP99, (without, with) => with / without).ToList();
        output.WriteLine(
            $"write p99, median of rounds: {Percentile(baselineP99, 50):0.00} ms without the agent,"
                + $" {Percentile(agentP99, 50):0.00} ms with the agent; median ratio {Percentile(times, 50):0.00}"
        );
        output.WriteLine(
            $"write p99, all rounds combined: {Percentile(baselineLatencies, 99):0.00} ms without the agent,"
                + $" {Percentile(agentLatencies, 99):0.00} ms with the agent; ratio"
                + $" {Percentile(agentLatencies, 99) / Percentile(baselineLatencies, 99):0.00}"
        );
        output.WriteLine(
            $"recovery point lag: {Describe(lags, "s")}; the agent used {cpuTime / (rounds * window) * 100:0}% of one"
                + $" CPU"
        );
        var measured = DateTimeOffset.UtcNow;
        await agent.WaitAsync(
            "the recovery point passes the measured rounds while the writes continue",
            status => status.TryGetProperty("recoverableTo", out var to) && to.GetDateTimeOffset() >= measured,
            cancellationToken,
            () => WriteAsync(member, TimeSpan.FromSeconds(1), cancellationToken)
        );
    }

    /// <summary>
    /// Returns the CPU steal time and the total CPU time. Steal time is the main cause of variance between rounds.
    /// </summary>
    static (long Stolen, long All) ReadCpuTime()
    {
        // The line has the format "cpu  user nice system idle iowait irq softirq steal ...".
        var times = File.ReadLines("/proc/stat")
            .First()
            .Split(' ', StringSplitOptions.RemoveEmptyEntries)
            .Skip(1)
            .Take(8)
            .Select(text => long.Parse(text, CultureInfo.InvariantCulture))
            .ToList();
        return (times[^1], times.Sum());
    }

    /// <summary>
    /// Measures write latency during the first full backup. Then measures the recovery point lag under the same load.
    /// </summary>
    async Task MeasureFirstFullBackupAsync(MemberProcess member, TimeSpan window, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        await using var agent = StartAgent(member);
        List<double> during = [],
            lags = [];
        await agent.WaitAsync(
            "a full backup exists",
            status => status.GetProperty("fullBackups").GetInt32() > 0,
            cancellationToken,
            async () => during.AddRange(await WriteAsync(member, TimeSpan.FromSeconds(1), cancellationToken))
        );
        var elapsed = Stopwatch.GetElapsedTime(started);
        await WithLagsAsync(agent, lags, () => WriteAsync(member, window, cancellationToken));
        var full = (await agent.StatusAsync(cancellationToken)).GetProperty("lastFull");
        output.WriteLine(
            $"full backup of {full.GetProperty("bytes").GetInt64() >> 20} MiB"
                + $" ({full.GetProperty("storedBytes").GetInt64() >> 20} MiB stored) completed"
                + $" {elapsed.TotalSeconds:0.0} s after the agent started"
        );
        output.WriteLine($"write latency during the full backup: {Describe(during)}");
        output.WriteLine($"recovery point lag after the full backup: {Describe(lags, "s")}");
    }

    /// <summary>
    /// Waits until the agent has backed up the writes that it missed while it was stopped. This also gives the JIT time
    /// to compile most of its code.
    /// </summary>
    async Task CatchUpAsync(AgentUnderTest agent, MemberProcess member, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        await agent.WaitAsync(
            "the agent has caught up",
            status =>
                Stopwatch.GetElapsedTime(started).TotalSeconds > 8
                && status.TryGetProperty("recoverableTo", out var to)
                && DateTimeOffset.UtcNow - to.GetDateTimeOffset() < TimeSpan.FromSeconds(3),
            cancellationToken,
            () => WriteAsync(member, TimeSpan.FromSeconds(1), cancellationToken)
        );
    }

    AgentUnderTest StartAgent(MemberProcess member) =>
        new(member.ClientUrl, Location, Path.Combine(directory.FullName, "scratch"), "--incremental-interval=2s");

    async Task RestoreAsync(CancellationToken cancellationToken)
    {
        var restoring = Stopwatch.GetTimestamp();
        await using var restored = LoopbackCluster.Create(Product.Store, 1);
        (
            await Shell.RunAsync(
                Binaries.Store,
                [
                    "snapshot",
                    "restore",
                    "--location",
                    Location,
                    "--data-dir",
                    restored[0].DataDirectory,
                    "--name",
                    restored[0].Name,
                    "--initial-cluster",
                    restored.InitialCluster,
                    "--initial-cluster-token",
                    restored.Token,
                    "--initial-advertise-peer-urls",
                    restored[0].PeerUrl,
                ],
                null,
                TimeSpan.FromMinutes(10),
                cancellationToken: cancellationToken
            )
        ).Succeeded();
        output.WriteLine($"restore: {Stopwatch.GetElapsedTime(restoring).TotalSeconds:0.0} s");
    }

    public void Dispose() => directory.Delete(recursive: true);

    /// <summary>Runs <paramref name="work"/> and samples the recovery point lag four times per second.</summary>
    /// <param name="lags">Receives the samples, in seconds.</param>
    static async Task<T> WithLagsAsync<T>(AgentUnderTest agent, List<double> lags, Func<Task<T>> work)
    {
        using var done = new CancellationTokenSource();
        var sampling = SampleAsync();
        var result = await work();
        await done.CancelAsync();
        await sampling;
        return result;

        async Task SampleAsync()
        {
            try
            {
                while (true)
                {
                    var to = (await agent.StatusAsync(done.Token)).GetProperty("recoverableTo").GetDateTimeOffset();
                    lags.Add((DateTimeOffset.UtcNow - to).TotalSeconds);
                    await Task.Delay(250, done.Token);
                }
            }
            catch (OperationCanceledException)
            {
                // The work has completed.
            }
        }
    }

    Task FillAsync(MemberProcess member, int mebibytes, CancellationToken cancellationToken) =>
        Parallel.ForAsync(
            0,
            mebibytes << 10,
            new ParallelOptions { MaxDegreeOfParallelism = 64, CancellationToken = cancellationToken },
            async (i, token) => await PutAsync(member, $"/registry/pods/{i:D8}", i, token)
        );

    /// <summary>Writes at a steady rate. The writers are staggered so that their requests are evenly spaced.</summary>
    /// <returns>The latency of each write in milliseconds.</returns>
    async Task<double[]> WriteAsync(MemberProcess member, TimeSpan window, CancellationToken cancellationToken)
    {
        var (started, count) = (Stopwatch.GetTimestamp(), (int)(window.TotalSeconds * WritesPerSecond));
        var latencies = new double[count];
        await Task.WhenAll(
            Enumerable
                .Range(0, Writers)
                .Select(async writer =>
                {
                    for (var i = writer; i < count; i += Writers)
                    {
                        var wait =
                            TimeSpan.FromSeconds((double)i / WritesPerSecond) - Stopwatch.GetElapsedTime(started);
                        if (wait > TimeSpan.FromMilliseconds(1))
                            await Task.Delay(wait, cancellationToken);
                        var sentAt = Stopwatch.GetTimestamp();
                        await PutAsync(member, $"/registry/leases/{i % 5000:D8}", i, cancellationToken);
                        latencies[i] = Stopwatch.GetElapsedTime(sentAt).TotalMilliseconds;
                    }
                })
        );
        return latencies;
    }

    static double Percentile(IEnumerable<double> values, int percent) =>
        values.Order().ToList() is { Count: > 0 } sorted
            ? sorted[Math.Min(sorted.Count - 1, sorted.Count * percent / 100)]
            : double.NaN;

    static string Describe(List<double> values, string unit = "ms") =>
        string.Create(
            CultureInfo.InvariantCulture,
            $"p50 {Percentile(values, 50):0.00} {unit}, p99 {Percentile(values, 99):0.00} {unit}, max"
                + $" {Percentile(values, 100):0.00} {unit} ({values.Count} samples)"
        );

    /// <summary>
    /// Writes a value in which half of the bytes are random, so that it compresses about as well as a Kubernetes
    /// object.
    /// </summary>
    async Task PutAsync(MemberProcess member, string key, int i, CancellationToken cancellationToken)
    {
        var value = new byte[ValueBytes];
        noise.AsSpan((int)((uint)(i * 7919) % (noise.Length - ValueBytes)), ValueBytes / 2).CopyTo(value);
        BitConverter.TryWriteBytes(value, i);
        await new KV.KVClient(member.Channel).PutAsync(
            new() { Key = ByteString.CopyFromUtf8(key), Value = UnsafeByteOperations.UnsafeWrap(value) },
            cancellationToken: cancellationToken
        );
    }
}
