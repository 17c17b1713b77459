using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>A client that writes one new key after the other through a Service, on a new connection after a failure,
/// and remembers what was acknowledged.</summary>
sealed class WritingClient : IAsyncDisposable
{
    readonly TimeSpan patience;
    readonly Func<SocketsHttpHandler> dial;
    readonly ConcurrentDictionary<string, long> acknowledged = new(StringComparer.Ordinal);
    readonly CancellationTokenSource stop = new();
    readonly Task writing;
    readonly Lock stalls = new();
    readonly SemaphoreSlim turn = new(1);
    volatile string endpoint;
    GrpcChannel channel;
    long lastAnswer = Stopwatch.GetTimestamp();
    TimeSpan longest;
    int failures;

    /// <param name="dial">How connections are made; in clear when absent.</param>
    /// <param name="patience">For a write, two seconds when absent.</param>
    public WritingClient(string endpoint, Func<SocketsHttpHandler>? dial = null, TimeSpan? patience = null)
    {
        this.patience = patience ?? TimeSpan.FromSeconds(2);
        this.endpoint = endpoint;
        this.dial = dial ?? (() => new SocketsHttpHandler());
        channel = Connect();
        writing = Task.Run(WriteAsync);
    }

    public WritingClient(ClientEndpoint endpoint)
        : this(endpoint.Url, endpoint.Dial) { }

    public int Acknowledged => acknowledged.Count;

    /// <summary>Writes that were not acknowledged.</summary>
    public int Failures => Volatile.Read(ref failures);

    /// <summary>What the last of them was told.</summary>
    public string? LastFailure { get; private set; }

    /// <summary>Where the Service is from now on. One that is made again has another address.</summary>
    public void MoveTo(string elsewhere) => endpoint = elsewhere;

    /// <summary>Writes nothing until the answer is disposed of.</summary>
    public async Task<IDisposable> PauseAsync()
    {
        await turn.WaitAsync();
        return new Paused(this);
    }

    /// <summary>Waits for a write that was acknowledged from now on.</summary>
    public async Task AnsweredAsync()
    {
        var (before, waited) = (acknowledged.Count, Stopwatch.StartNew());
        while (acknowledged.Count <= before)
        {
            Assert.True(waited.Elapsed < TimeSpan.FromMinutes(1), $"no write is acknowledged: {LastFailure}");
            await Task.Delay(TimeSpan.FromMilliseconds(20));
        }
    }

    /// <summary>Writes large values until there is no space left.</summary>
    public async Task FillAsync()
    {
        using var writer = Connect();
        var large = new PutRequest { Value = ByteString.CopyFrom(new byte[1 << 20]) };
        for (var n = 0; ; n++)
        {
            large.Key = ByteString.CopyFromUtf8($"large/{n}");
            try
            {
                await new KV.KVClient(writer).PutAsync(large, deadline: DateTime.UtcNow.AddSeconds(30));
            }
            catch (RpcException full) when (full.StatusCode == StatusCode.ResourceExhausted)
            {
                return;
            }
        }
    }

    /// <summary>The longest time without an acknowledged write since this was last asked.</summary>
    public TimeSpan TakeLongestStall()
    {
        lock (stalls)
        {
            var taken = longest;
            longest = TimeSpan.Zero;
            return taken;
        }
    }

    /// <summary>Every acknowledged key is there, at the revision that was promised, written once.</summary>
    public async Task RequireAllAsync()
    {
        var promised = acknowledged.ToArray();
        using var reader = Connect();
        var all = new RangeRequest { Key = ByteString.CopyFromUtf8("w/"), RangeEnd = ByteString.CopyFromUtf8("w0") };
        var answer = await new KV.KVClient(reader).RangeAsync(all, deadline: DateTime.UtcNow.AddSeconds(30));
        var found = answer.Kvs.ToDictionary(kv => kv.Key.ToStringUtf8(), kv => kv, StringComparer.Ordinal);
        foreach (var (key, revision) in promised)
        {
            Assert.True(found.TryGetValue(key, out var kv), $"{key} is lost, acknowledged at revision {revision}");
            Assert.True(
                kv.ModRevision == revision && kv.Version == 1,
                $"{key} was acknowledged at revision {revision}, and is {kv}"
            );
        }
    }

    /// <summary>The term of the member that the Service leads to: it grows with each election.</summary>
    public async Task<ulong> TermAsync()
    {
        using var reader = Connect();
        var status = await new Maintenance.MaintenanceClient(reader).StatusAsync(
            new StatusRequest(),
            deadline: DateTime.UtcNow.AddSeconds(10)
        );
        return status.RaftTerm;
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await writing;
        channel.Dispose();
        stop.Dispose();
        turn.Dispose();
    }

    async Task WriteAsync()
    {
        for (var n = 0; !stop.IsCancellationRequested; n++)
        {
            await turn.WaitAsync();
            var key = string.Create(CultureInfo.InvariantCulture, $"w/{n:D7}");
            try
            {
                var request = new PutRequest
                {
                    Key = ByteString.CopyFromUtf8(key),
                    Value = ByteString.CopyFromUtf8(key),
                };
                var answer = await new KV.KVClient(channel).PutAsync(request, deadline: DateTime.UtcNow + patience);
                acknowledged[key] = answer.Header.Revision;
                Answered();
                // Enough to meet every moment of a change, and the machine is left to the cluster.
                await Task.Delay(TimeSpan.FromMilliseconds(20));
            }
            catch (RpcException failure)
            {
                LastFailure = failure.Message;
                Interlocked.Increment(ref failures);
                // It may have happened or not. The connection may lead to a pod that is gone without a word: a new one
                // finds another.
                channel.Dispose();
                channel = Connect();
                await Task.Delay(TimeSpan.FromMilliseconds(20));
            }
            finally
            {
                turn.Release();
            }
        }
    }

    sealed class Paused(WritingClient client) : IDisposable
    {
        public void Dispose()
        {
            client.lastAnswer = Stopwatch.GetTimestamp();
            client.turn.Release();
        }
    }

    void Answered()
    {
        var now = Stopwatch.GetTimestamp();
        lock (stalls)
        {
            var since = Stopwatch.GetElapsedTime(lastAnswer, now);
            if (since > longest)
                longest = since;
            lastAnswer = now;
        }
    }

    GrpcChannel Connect()
    {
        var handler = dial();
        (handler.ConnectTimeout, handler.UseProxy) = (patience / 2, false);
        return GrpcChannel.ForAddress(
            endpoint,
            new GrpcChannelOptions
            {
                HttpHandler = handler,
                DisposeHttpClient = true,
                MaxReceiveMessageSize = null,
            }
        );
    }
}
