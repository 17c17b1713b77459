using Google.Protobuf;
using Grpc.Core;

namespace Chaos.Tests;

/// <summary>A sequential client that acts as one user.</summary>
sealed class Client(ChaosCluster cluster, string user, Random random)
{
    static long lastId;

    public ChaosCluster Cluster => cluster;
    public string User => user;
    public Random Random => random;

    /// <summary>
    /// The only host to use, or <c>null</c> for a random host per call. Clients that choose randomly all end up
    /// waiting for the same failed member, so the others would have no load.
    /// </summary>
    public Host? Home { get; init; }

    /// <summary>The highest revision that this client has seen in a response.</summary>
    public long Revision { get; private set; } = 1;

    /// <summary>Returns a number that no other value, lease or role has.</summary>
    public static long NewId() => Interlocked.Increment(ref lastId);

    /// <summary>Returns a put with a unique value, which identifies the request in any read or event.</summary>
    public static PutRequest NewPut(ByteString key, int valueBytes = 0, long lease = 0) =>
        new()
        {
            Key = key,
            Value = ByteString.CopyFromUtf8($"v{NewId()}".PadRight(valueBytes, '.')),
            Lease = lease,
        };

    public Connection Connect() => cluster.Connect(Home ?? random.Pick(cluster.Hosts), user);

    public async Task<Call> CallAsync(IMessage request, TimeSpan? timeout = null, bool isStreamed = false)
    {
        var call = await Connect().CallAsync(request, timeout, isStreamed);
        Revision = Math.Max(Revision, call.Revision);
        if (call.Response is null)
            await random.DelayAsync(0.02, 0.2);
        return call;
    }

    /// <summary>Repeats an idempotent request until it succeeds.</summary>
    /// <param name="alreadyDone">The error that means that an earlier attempt has taken effect.</param>
    /// <exception cref="TimeoutException">No attempt succeeded.</exception>
    public Task<Call> RetryAsync(IMessage request, StatusCode alreadyDone = StatusCode.OK) =>
        Wait.ForAsync(
            () => CallAsync(request, TimeSpan.FromSeconds(10)),
            call => call.Response is not null || call.Status.StatusCode == alreadyDone,
            description: $"{request.Descriptor.Name} succeeds"
        );

    /// <summary>Repeats a query until its response meets a condition.</summary>
    /// <exception cref="TimeoutException">No response met the condition.</exception>
    public async Task<T> PollAsync<T>(IMessage request, Func<T, bool> condition, string description)
    {
        var call = await Wait.ForAsync(
            () => CallAsync(request),
            call => call.Response is T response && condition(response),
            description: description
        );
        return (T)call.Response!;
    }
}
