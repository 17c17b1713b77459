using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Grpc.Net.Client.Configuration;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// A client that sequentially writes new keys through a Service and records the acknowledged writes. It reconnects
/// after each failure.
/// </summary>
sealed class WritingClient : IAsyncDisposable
{
    /// <summary>The deadline of a call outside the write loop, including its retries.</summary>
    static readonly TimeSpan CallTimeout = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Retries as etcd's client does. A member closes a connection if the TLS handshake takes five seconds, which
    /// happens when the pods leave this process no CPU time. A Service can also lead to a pod that has just stopped.
    /// </summary>
    static readonly RetryPolicy RetryUnavailable = new()
    {
        MaxAttempts = 5,
        InitialBackoff = TimeSpan.FromSeconds(1),
        MaxBackoff = TimeSpan.FromSeconds(4),
        BackoffMultiplier = 2,
        RetryableStatusCodes = { StatusCode.Unavailable },
    };

    readonly TimeSpan writeTimeout;
    readonly TimeSpan pause;
    readonly Func<SocketsHttpHandler> dial;
    readonly ConcurrentDictionary<string, long> acknowledged = new(StringComparer.Ordinal);
    readonly CancellationTokenSource stop = new();
    readonly Task writing;
    readonly Lock stalls = new();
    readonly SemaphoreSlim writeLock = new(1);
    volatile string endpoint;
    GrpcChannel channel;
    long lastResponse = Stopwatch.GetTimestamp();
    TimeSpan longest;
    int failures;

    /// <summary>Starts writing.</summary>
    /// <param name="dial">Creates the connection handler. The default uses plaintext.</param>
    /// <param name="writeTimeout">The timeout of each write. The default is two seconds.</param>
    /// <param name="pause">The pause after each write. The default is 20 ms.</param>
    public WritingClient(
        string endpoint,
        Func<SocketsHttpHandler>? dial = null,
        TimeSpan? writeTimeout = null,
        TimeSpan? pause = null
    )
    {
        this.pause = pause ?? TimeSpan.FromMilliseconds(20);
        this.writeTimeout = writeTimeout ?? TimeSpan.FromSeconds(2);
        this.endpoint = endpoint;
        this.dial = dial ?? (() => new SocketsHttpHandler());
        channel = Connect();
        writing = Task.Run(WriteAsync);
    }

    public WritingClient(ClientEndpoint endpoint)
        : this(endpoint.Url, endpoint.Dial) { }

    public int Acknowledged => acknowledged.Count;

    /// <summary>The acknowledged keys, in the order in which they were written.</summary>
    public IReadOnlyList<string> AcknowledgedKeys => [.. acknowledged.Keys.Order(StringComparer.Ordinal)];

    /// <summary>The number of writes that were not acknowledged.</summary>
    public int Failures => Volatile.Read(ref failures);

    /// <summary>The error message of the last failed write.</summary>
    public string? LastFailure { get; private set; }

    /// <summary>Changes the endpoint for new connections. A recreated Service has a different IP address.</summary>
    public void SetEndpoint(string newEndpoint) => endpoint = newEndpoint;

    /// <summary>Pauses writing until the returned object is disposed.</summary>
    public async Task<IDisposable> PauseAsync()
    {
        await writeLock.WaitAsync();
        return new Paused(this);
    }

    /// <summary>Waits until another write is acknowledged.</summary>
    public async Task WaitForNextWriteAsync()
    {
        var before = acknowledged.Count;
        await Wait.UntilAsync(
            () => Task.FromResult(acknowledged.Count > before ? null : $"{LastFailure}"),
            TimeSpan.FromMinutes(1),
            "a write is acknowledged"
        );
    }

    /// <summary>Writes large values until the store runs out of space.</summary>
    public async Task FillAsync()
    {
        using var writer = ConnectWithRetries();
        var large = new PutRequest { Value = ByteString.CopyFrom(new byte[1 << 20]) };
        for (var n = 0; ; n++)
        {
            large.Key = ByteString.CopyFromUtf8($"large/{n}");
            try
            {
                await new KV.KVClient(writer).PutAsync(large, deadline: DateTime.UtcNow + CallTimeout);
            }
            catch (RpcException full) when (full.StatusCode == StatusCode.ResourceExhausted)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Returns the longest interval without an acknowledged write since the previous call, and resets it.
    /// </summary>
    public TimeSpan TakeLongestStall()
    {
        lock (stalls)
        {
            var result = longest;
            longest = TimeSpan.Zero;
            return result;
        }
    }

    /// <summary>
    /// Asserts that every acknowledged key exists, has the acknowledged revision, and was written only once.
    /// </summary>
    /// <param name="belowRevision">Limits the check to the writes that were acknowledged below this revision.</param>
    public async Task AssertNoWritesLostAsync(long belowRevision = long.MaxValue)
    {
        var expected = acknowledged.ToArray().Where(write => write.Value < belowRevision);
        var found = await ReadAllAsync();
        foreach (var (key, revision) in expected)
        {
            Assert.True(
                found.TryGetValue(key, out var kv),
                $"{key} was acknowledged at revision {revision} but is missing"
            );
            Assert.True(
                kv.ModRevision == revision && kv.Version == 1,
                $"{key} was acknowledged at revision {revision}, but the store has {kv}"
            );
        }
    }

    /// <summary>Returns the keys that this client has written and that the store contains.</summary>
    public async Task<IReadOnlyDictionary<string, KeyValue>> ReadAllAsync()
    {
        using var reader = ConnectWithRetries();
        var all = new RangeRequest { Key = ByteString.CopyFromUtf8("w/"), RangeEnd = ByteString.CopyFromUtf8("w0") };
        var response = await new KV.KVClient(reader).RangeAsync(all, deadline: DateTime.UtcNow + CallTimeout);
        return response.Kvs.ToDictionary(kv => kv.Key.ToStringUtf8(), kv => kv, StringComparer.Ordinal);
    }

    /// <summary>Returns the Raft term of a member behind the Service. The term increases with each election.</summary>
    public async Task<ulong> TermAsync()
    {
        using var reader = ConnectWithRetries();
        var status = await new Maintenance.MaintenanceClient(reader).StatusAsync(
            new StatusRequest(),
            deadline: DateTime.UtcNow + CallTimeout
        );
        return status.RaftTerm;
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await writing;
        channel.Dispose();
        stop.Dispose();
        writeLock.Dispose();
    }

    async Task WriteAsync()
    {
        for (var n = 0; !stop.IsCancellationRequested; n++)
        {
            await writeLock.WaitAsync();
            var key = string.Create(CultureInfo.InvariantCulture, $"w/{n:D7}");
            try
            {
                var request = new PutRequest
                {
                    Key = ByteString.CopyFromUtf8(key),
                    Value = ByteString.CopyFromUtf8(key),
                };
                var response = await new KV.KVClient(channel).PutAsync(
                    request,
                    deadline: DateTime.UtcNow + writeTimeout
                );
                acknowledged[key] = response.Header.Revision;
                RecordResponse();
                // This write rate is high enough to cover every phase of a change, and low enough to leave CPU time for
                // the cluster.
                await Task.Delay(pause);
            }
            catch (RpcException failure)
            {
                LastFailure = failure.Message;
                Interlocked.Increment(ref failures);
                // The outcome of the write is unknown. The connection may lead to a pod that disappeared without
                // closing it, so reconnect to reach another pod.
                channel.Dispose();
                channel = Connect();
                await Task.Delay(pause);
            }
            finally
            {
                writeLock.Release();
            }
        }
    }

    sealed class Paused(WritingClient client) : IDisposable
    {
        public void Dispose()
        {
            client.lastResponse = Stopwatch.GetTimestamp();
            client.writeLock.Release();
        }
    }

    void RecordResponse()
    {
        var now = Stopwatch.GetTimestamp();
        lock (stalls)
        {
            var since = Stopwatch.GetElapsedTime(lastResponse, now);
            if (since > longest)
                longest = since;
            lastResponse = now;
        }
    }

    /// <summary>Connects with a short timeout, so that the write loop soon skips a dead endpoint.</summary>
    GrpcChannel Connect() => Connect(writeTimeout / 2, retries: null);

    GrpcChannel ConnectWithRetries() =>
        Connect(
            CallTimeout / 4,
            new()
            {
                MethodConfigs =
                {
                    new() { Names = { MethodName.Default }, RetryPolicy = RetryUnavailable },
                },
            }
        );

    GrpcChannel Connect(TimeSpan connectTimeout, ServiceConfig? retries)
    {
        var handler = dial();
        (handler.ConnectTimeout, handler.UseProxy) = (connectTimeout, false);
        return GrpcChannel.ForAddress(
            endpoint,
            new GrpcChannelOptions
            {
                HttpHandler = handler,
                DisposeHttpClient = true,
                MaxReceiveMessageSize = null,
                ServiceConfig = retries,
            }
        );
    }
}
