using System.Diagnostics;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>The worst write delays during a period.</summary>
/// <param name="WithoutResponse">The longest interval in which no client received a response.</param>
/// <param name="SlowestPut">The longest time from the first attempt of a put to its response.</param>
readonly record struct Pause(TimeSpan WithoutResponse, TimeSpan SlowestPut);

/// <summary>
/// Four clients that each send puts sequentially. Each client uses one member and switches to the next member when a
/// request fails. Puts have no deadline, because the purpose is to measure how long a server keeps a client waiting.
/// </summary>
sealed class Writers : IAsyncDisposable
{
    const int Count = 4;
    const int KeyCount = 10_000;
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(10);

    /// <summary>
    /// The time to keep measuring after an operation, to include delayed effects such as an election.
    /// </summary>
    static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(3);

    readonly MemberProcess[] members;
    readonly byte[][] keys = Keys.CreateMany("written", KeyCount);
    readonly Lock gate = new();

    /// <summary>The start time of each client's last successful put.</summary>
    readonly long[] lastPutStartedAt = new long[Count];
    readonly CancellationTokenSource stop = new();
    readonly Task writing;
    long lastResponse = Stopwatch.GetTimestamp();
    Pause worst;

    public Writers(IEnumerable<MemberProcess> members)
    {
        this.members = [.. members];
        writing = Task.WhenAll(Enumerable.Range(0, Count).Select(client => Task.Run(() => WriteAsync(client))));
    }

    /// <summary>Runs an operation, and logs and returns the worst delays during it and shortly afterward.</summary>
    public async Task<Pause> MeasureAsync(string scenario, Func<Task> act, CancellationToken cancellationToken)
    {
        GetAndReset();
        var started = Stopwatch.GetTimestamp();
        await act();
        var elapsed = Stopwatch.GetElapsedTime(started);
        await Task.Delay(SettleTime, cancellationToken);
        await WaitForAllClientsAsync(cancellationToken);
        var pause = GetAndReset();
        WorkloadBenchmark.Log(
            $"{scenario} ({elapsed.TotalSeconds:F1} s): longest write pause"
                + $" {pause.WithoutResponse.TotalMilliseconds:F0} ms, slowest put"
                + $" {pause.SlowestPut.TotalMilliseconds:F0} ms"
        );
        return pause;
    }

    /// <summary>Returns the worst delays since the previous call and resets them.</summary>
    public Pause GetAndReset()
    {
        lock (gate)
        {
            var result = worst;
            worst = default;
            return result;
        }
    }

    /// <summary>Waits until each client has completed a put that started after this call.</summary>
    public async Task WaitForAllClientsAsync(CancellationToken cancellationToken)
    {
        var now = Stopwatch.GetTimestamp();
        while (!AllStartedAfter(now))
        {
            if (writing.IsCompleted)
                await writing;
            await Task.Delay(Interval, cancellationToken);
        }
    }

    bool AllStartedAfter(long timestamp)
    {
        lock (gate)
            return lastPutStartedAt.All(last => last > timestamp);
    }

    async Task WriteAsync(int client)
    {
        var channels = members.Select(member => member.NewChannel()).ToArray();
        var random = new Random(client);
        var value = ByteString.CopyFrom(Keys.Value(random));
        var member = client;
        try
        {
            while (!stop.IsCancellationRequested)
            {
                var started = Stopwatch.GetTimestamp();
                var put = new PutRequest { Key = ByteString.CopyFrom(keys[random.Next(KeyCount)]), Value = value };
                while (!await TryAsync(channels[member % channels.Length], put))
                {
                    member++;
                    await Task.Delay(Interval, stop.Token);
                }
                RecordResponse(client, started);
            }
        }
        catch (OperationCanceledException)
        {
            // The measurement has finished.
        }
        finally
        {
            foreach (var channel in channels)
                channel.Dispose();
        }
    }

    async Task<bool> TryAsync(GrpcChannel channel, PutRequest put)
    {
        try
        {
            await new KV.KVClient(channel).PutAsync(put, cancellationToken: stop.Token);
            return true;
        }
        catch (RpcException)
        {
            stop.Token.ThrowIfCancellationRequested();
            return false;
        }
    }

    void RecordResponse(int client, long started)
    {
        lock (gate)
        {
            var now = Stopwatch.GetTimestamp();
            worst = new(
                Max(worst.WithoutResponse, Stopwatch.GetElapsedTime(lastResponse, now)),
                Max(worst.SlowestPut, Stopwatch.GetElapsedTime(started, now))
            );
            (lastResponse, lastPutStartedAt[client]) = (now, started);
        }
    }

    static TimeSpan Max(TimeSpan one, TimeSpan other) => one > other ? one : other;

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await writing;
        stop.Dispose();
    }
}
