using System.Diagnostics;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>The restore of a single member, from the start of the command until the member's first read.</summary>
/// <param name="PeakBytes">The peak resident memory of the command.</param>
/// <param name="Pods">The number of keys with the prefix of pods.</param>
sealed record TimedRestore(TimeSpan Time, long PeakBytes, long Pods)
{
    public static readonly TimeSpan Timeout = TimeSpan.FromMinutes(30);

    static readonly TimeSpan SampleInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>Restores a member of the cluster's product, and deletes it again.</summary>
    /// <param name="source">The arguments that select a snapshot or backups.</param>
    public static async Task<TimedRestore> RunAsync(LoopbackCluster cluster, string[] source, CancellationToken stop)
    {
        var (client, peer) = (Ports.Allocate(), Ports.Allocate());
        var directory = Path.Combine(cluster.DirectoryPath, "restored");
        string[] identity =
        [
            $"--data-dir={directory}/data",
            $"--initial-advertise-peer-urls=http://127.0.0.1:{peer}",
            $"--initial-cluster=default=http://127.0.0.1:{peer}",
        ];
        string[] flags =
        [
            .. identity,
            $"--listen-peer-urls=http://127.0.0.1:{peer}",
            $"--listen-client-urls=http://127.0.0.1:{client}",
            $"--advertise-client-urls=http://127.0.0.1:{client}",
            NodesBenchmark.Quota,
        ];
        await using var member = new MemberProcess(cluster.Product, "default", directory, client, peer, flags)
        {
            Program = cluster[0].Program,
        };
        var program = cluster.Product == Product.Store ? member.Program : Binaries.Etcdutl;
        var started = Stopwatch.GetTimestamp();
        var peakBytes = await PeakBytesAsync(program, ["snapshot", "restore", .. source, .. identity], stop);
        WorkloadBenchmark.Log($"{cluster.Product}: restored in {Stopwatch.GetElapsedTime(started).TotalSeconds:N1} s");
        member.Start();
        // A channel backs off for seconds after a failed connection attempt, so wait for the port first.
        await member.WaitUntilListeningAsync(stop);
        await member.WaitUntilReadyAsync(stop, Timeout);
        var restore = new TimedRestore(Stopwatch.GetElapsedTime(started), peakBytes, await CountAsync(member, stop));
        member.Kill();
        Directory.Delete(directory, recursive: true);
        return restore;
    }

    /// <exception cref="IOException">The restored member has another number of pods.</exception>
    public void RequirePods(long expected, long tolerance)
    {
        if (Math.Abs(Pods - expected) > tolerance)
            throw new IOException($"The restored member has {Pods:N0} pods instead of {expected:N0}.");
    }

    /// <summary>Runs a program. The kernel records its peak memory, but only until it exits.</summary>
    static async Task<long> PeakBytesAsync(string program, string[] arguments, CancellationToken stop)
    {
        using var process = Shell.Start(
            new(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
        );
        var output = Task.WhenAll(
            process.StandardOutput.ReadToEndAsync(stop),
            process.StandardError.ReadToEndAsync(stop)
        );
        await using var killing = stop.Register(process.Kill);
        var peak = 0L;
        for (var exit = process.WaitForExitAsync(stop); !exit.IsCompleted; )
        {
            peak = Math.Max(peak, PeakBytesOf(process));
            await Task.WhenAny(exit, Task.Delay(SampleInterval, stop));
        }
        var text = string.Concat(await output);
        return process.ExitCode == 0 ? peak : throw new IOException($"The restore failed: {text}");
    }

    static long PeakBytesOf(Process process)
    {
        try
        {
            process.Refresh();
            return process.PeakWorkingSet64;
        }
        catch (InvalidOperationException) when (process.HasExited)
        {
            return 0;
        }
    }

    static async Task<long> CountAsync(MemberProcess member, CancellationToken stop)
    {
        var request = new RangeRequest
        {
            Key = ByteString.CopyFromUtf8(Dataset.Prefix),
            RangeEnd = ByteString.CopyFromUtf8(Dataset.PrefixEnd),
            CountOnly = true,
        };
        return (await new KV.KVClient(member.Channel).RangeAsync(request, cancellationToken: stop)).Count;
    }
}
