using System.Diagnostics;
using System.Text;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>
/// Measures the resources that a member uses in each phase of a benchmark, and renders them. Each phase starts without
/// the database in the page cache.
/// </summary>
sealed class PhaseTable(MemberProcess member, CancellationToken stop)
{
    static readonly TimeSpan PutInterval = TimeSpan.FromMilliseconds(10);
    static readonly TimeSpan DiskInterval = TimeSpan.FromSeconds(2);

    readonly StringBuilder rows = new(
        "\n| phase | elapsed, s | member CPU, s | peak resident, MiB | peak disk, GB | final disk, GB"
            + " | slowest put, ms | result |\n|---|---|---|---|---|---|---|---|\n"
    );

    public string Render() => rows.ToString();

    /// <summary>Measures a phase while another client sends one small put every 10 ms.</summary>
    /// <param name="run">Runs the phase and returns the text of the result column.</param>
    public async Task MeasureAsync(string phase, Func<Task<string>> run)
    {
        FileSpace.Evict(member);
        // This resets the peak resident memory. See proc_pid_clear_refs(5).
        await File.WriteAllTextAsync($"/proc/{member.ProcessId}/clear_refs", "5", stop);
        var (started, cpu) = (Stopwatch.GetTimestamp(), member.Cpu());
        var running = Task.Run(run, stop);
        var (slowestPut, peakDisk) = (SlowestPutAsync(running), PeakDiskAsync(running));
        var result = await running;
        Add(phase, Stopwatch.GetElapsedTime(started), member.Cpu() - cpu, await peakDisk, await slowestPut, result);
    }

    /// <summary>Starts the member and measures the time until it serves a linearizable read.</summary>
    public async Task MeasureStartAsync(string phase, string result = "")
    {
        FileSpace.Evict(member);
        var started = Stopwatch.GetTimestamp();
        member.Start();
        // A channel backs off for seconds after a failed connection attempt, so wait for the port first.
        await member.WaitUntilListeningAsync(stop);
        await member.WaitUntilReadyAsync(stop, TimeSpan.FromHours(1));
        Add(phase, Stopwatch.GetElapsedTime(started), member.Cpu(), DiskBytes(), null, result);
    }

    void Add(string phase, TimeSpan elapsed, TimeSpan cpu, long peakDisk, TimeSpan? slowestPut, string result)
    {
        var row =
            $"| {phase} | {elapsed.TotalSeconds:N1} | {cpu.TotalSeconds:N1} | {member.PeakResidentBytes() >> 20:N0}"
            + $" | {peakDisk / 1e9:N1} | {DiskBytes() / 1e9:N1} | {slowestPut?.TotalMilliseconds:N0} | {result} |";
        WorkloadBenchmark.Log(row);
        rows.AppendLine(row);
    }

    async Task<TimeSpan> SlowestPutAsync(Task running)
    {
        using var channel = member.NewChannel();
        var kv = new KV.KVClient(channel);
        var put = new PutRequest { Key = ByteString.CopyFromUtf8("/probe"), Value = ByteString.CopyFromUtf8("value") };
        // The first put also opens the connection.
        await kv.PutAsync(put, cancellationToken: stop);
        var slowest = TimeSpan.Zero;
        for (; !running.IsCompleted; await Task.Delay(PutInterval, stop))
        {
            var started = Stopwatch.GetTimestamp();
            await kv.PutAsync(put, cancellationToken: stop);
            slowest = TimeSpan.FromTicks(Math.Max(slowest.Ticks, Stopwatch.GetElapsedTime(started).Ticks));
        }
        return slowest;
    }

    async Task<long> PeakDiskAsync(Task running)
    {
        var peak = 0L;
        for (; !running.IsCompleted; await Task.WhenAny(running, Task.Delay(DiskInterval, stop)))
            peak = Math.Max(peak, DiskBytes());
        return Math.Max(peak, DiskBytes());
    }

    long DiskBytes() => FileSpace.BytesOf(member);
}
