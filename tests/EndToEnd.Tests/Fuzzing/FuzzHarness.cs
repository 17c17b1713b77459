using System.Diagnostics;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Sends malicious input to a member while a well-behaved client writes and reads continuously. The same input is sent
/// repeatedly. The first run warms up the pools and the compiled code. A leak grows with every later run, so the number
/// of open files must not grow, and the growth of memory must stop.
/// </summary>
sealed class FuzzHarness(MemberProcess member)
{
    const int MaxRepetitions = 3;
    const int DescriptorTolerance = 16;
    static readonly ByteString Witness = ByteString.CopyFromUtf8("witness");
    static readonly TimeSpan MaxSettleTime = TimeSpan.FromSeconds(30);

    /// <summary>The deadline for each request of the well-behaved client, with headroom for a busy machine.</summary>
    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(20);

    /// <summary>The number of cases of each kind.</summary>
    public static int Cases { get; } = Selection.Size(normal: 200, soak: 1000);

    /// <summary>Starts a single-member cluster and runs the attack against it.</summary>
    /// <param name="certificates">The certificates for client and peer TLS, or <c>null</c> for plaintext.</param>
    public static async Task RunOnSingleMemberAsync(
        Func<MemberProcess, Random, Task> attack,
        ClusterCertificates? certificates,
        ITestOutputHelper output,
        CancellationToken cancellationToken
    )
    {
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, certificates, cancellationToken);
        try
        {
            var (served, slowest, grown) = await new FuzzHarness(cluster[0]).RunAsync(
                () => attack(cluster[0], new Random(Seeds.One())),
                cancellationToken
            );
            output.WriteLine(
                $"served {served} requests of the well-behaved client, the slowest in {slowest.TotalMilliseconds:F0}"
                    + $" ms; memory grew by {grown >> 20} MiB"
            );
        }
        catch (Exception exception) when (exception is not OperationCanceledException)
        {
            throw new InvalidOperationException($"{exception.Message}\n{cluster.Logs()}", exception);
        }
    }

    public static bool IsStackTrace(string line) => line.Contains("   at ", StringComparison.Ordinal);

    /// <returns>
    /// The number of requests served for the well-behaved client, their highest latency, and the member's memory growth
    /// in bytes.
    /// </returns>
    public async Task<(int Served, TimeSpan Slowest, long GrownBytes)> RunAsync(
        Func<Task> attack,
        CancellationToken cancellationToken
    )
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        // Resident memory varies with the timing of garbage collections, in proportion to the size of the process.
        var memoryTolerance = member.ResidentBytes() / 2;
        var goodClient = RunGoodClientAsync(stop.Token);
        await attack();
        await MergeTableFilesAsync(cancellationToken);
        await SettleAsync(() => true, cancellationToken);
        var (bytes, descriptors) = (member.ResidentBytes(), Descriptors());
        var hasStoppedGrowing = false;
        for (var repetition = 0; repetition < MaxRepetitions && !hasStoppedGrowing; repetition++)
        {
            bytes = member.ResidentBytes();
            await attack();
            await MergeTableFilesAsync(cancellationToken);
            await SettleAsync(() => Descriptors() <= descriptors + DescriptorTolerance && IsLevel(), cancellationToken);
            hasStoppedGrowing = IsLevel();
        }
        await stop.CancelAsync();
        var (served, slowest) = await goodClient;

        Assert.True(member.IsRunning, member.LogTail());
        Assert.True(served > 0, "The well-behaved client was not served.");
        Assert.True(
            Descriptors() <= descriptors + DescriptorTolerance,
            $"The number of open files grew from {descriptors} to {Descriptors()}."
        );
        Assert.True(
            hasStoppedGrowing,
            $"Resident memory grew in every run, last from {bytes >> 20} MiB to {member.ResidentBytes() >> 20} MiB."
        );
        var failures = member
            .Log()
            .Split('\n')
            .Where(line =>
                line.Contains("fatal error", StringComparison.Ordinal)
                || line.Contains("a request failed unexpectedly", StringComparison.Ordinal)
                || line.Contains("Reading is already in progress", StringComparison.Ordinal)
                || IsStackTrace(line)
            );
        Assert.True(!failures.Any(), failures.FirstOrDefault());
        return (served, slowest, member.ResidentBytes() - bytes);

        bool IsLevel() => member.ResidentBytes() <= bytes + memoryTolerance;
    }

    /// <summary>
    /// Every defragmentation in an attack writes a small table file, which the engine keeps open until a compaction
    /// merges it. Files that a leaked iterator holds stay open afterward.
    /// </summary>
    async Task MergeTableFilesAsync(CancellationToken cancellationToken)
    {
        using var channel = member.NewChannel();
        var kv = new KV.KVClient(channel);
        var put = await kv.PutAsync(new() { Key = Witness }, cancellationToken: cancellationToken);
        await channel.EraseHistoryAsync(put.Header.Revision);
        await new Maintenance.MaintenanceClient(channel).DefragmentAsync(new(), cancellationToken: cancellationToken);
    }

    /// <summary>Runs the well-behaved client. Any request that fails or times out fails the test.</summary>
    async Task<(int Served, TimeSpan Slowest)> RunGoodClientAsync(CancellationToken stop)
    {
        using var channel = member.NewChannel();
        var kv = new KV.KVClient(channel);
        var served = 0;
        var slowest = TimeSpan.Zero;
        while (!stop.IsCancellationRequested)
        {
            await TimedAsync(
                kv.PutAsync(
                    new PutRequest { Key = Witness },
                    deadline: DateTime.UtcNow + RequestTimeout,
                    cancellationToken: CancellationToken.None
                ).ResponseAsync
            );
            await TimedAsync(
                kv.RangeAsync(
                    new RangeRequest { Key = Witness },
                    deadline: DateTime.UtcNow + RequestTimeout,
                    cancellationToken: CancellationToken.None
                ).ResponseAsync
            );
            served += 2;
        }

        return (served, slowest);

        async Task TimedAsync(Task request)
        {
            var started = Stopwatch.GetTimestamp();
            await request;
            if (Stopwatch.GetElapsedTime(started) is var took && took > slowest)
                slowest = took;
        }
    }

    /// <summary>
    /// Waits for resource usage to stabilize. The member releases a connection's resources shortly after the connection
    /// closes, and frees memory only in later garbage collections.
    /// </summary>
    static async Task SettleAsync(Func<bool> settled, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        do await Task.Delay(500, cancellationToken);
        while (!settled() && Stopwatch.GetElapsedTime(started) < MaxSettleTime);
    }

    int Descriptors() => Directory.GetFileSystemEntries($"/proc/{member.ProcessId}/fd").Length;
}
