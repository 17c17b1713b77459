using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Config;
using Store.Net.Certificates;
using Store.Node;
using Store.Node.Configuration;
using Store.Protocol.Etcdserverpb;
using Store.Raft.Hosting;
using Store.Startup;
using Store.State;
using Store.State.Replicas;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Runs complete members in this process, with real files and loopback sockets.</summary>
sealed class NodeCluster : IAsyncDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("store-node-").FullName;
    readonly int[] ports;
    readonly StoreNode?[] nodes;

    readonly TlsOptions? tls;
    readonly ILogger logger;

    NodeCluster(int count, TlsOptions? tls, ILogger logger)
    {
        (this.tls, this.logger) = (tls, logger);
        ports = [.. Enumerable.Range(0, count).Select(_ => Ports.Allocate())];
        nodes = new StoreNode?[count];
    }

    IntegrityOptions Integrity { get; init; } = new();

    bool StrictReconfigCheck { get; init; }

    public StoreNode this[int i] => nodes[i] ?? throw new InvalidOperationException($"member {i} is not running");

    public IEnumerable<StoreNode> Running => nodes.OfType<StoreNode>();

    /// <summary>Starts a cluster.</summary>
    /// <param name="spare">The number of ports to reserve for members that join later.</param>
    /// <param name="tls">The TLS options of the peer ports, or <c>null</c> for plaintext.</param>
    public static async Task<NodeCluster> StartAsync(
        int members,
        int spare = 0,
        TlsOptions? tls = null,
        ILogger? logger = null,
        IntegrityOptions? integrity = null,
        bool strictReconfigCheck = true
    )
    {
        var cluster = new NodeCluster(members + spare, tls, logger ?? NullLogger.Instance)
        {
            Integrity = integrity ?? new(),
            StrictReconfigCheck = strictReconfigCheck,
        };
        for (var i = 0; i < members; i++)
            await cluster.StartAsync(i, cluster.Options(i, Enumerable.Range(0, members)));
        return cluster;
    }

    public ServerOptions Options(int i, IEnumerable<int> initial) =>
        new()
        {
            Name = $"m{i}",
            DataDirectory = Path.Combine(directory, $"m{i}"),
            ListenClientUrls = [],
            AdvertiseClientUrls = [$"http://127.0.0.1:{20000 + i}"],
            ListenPeerUrls = [new(Url(i))],
            InitialAdvertisePeerUrls = [Url(i)],
            InitialCluster = [.. initial.Select(n => new InitialMember($"m{n}", [Url(n)]))],
            PeerTls = tls ?? new() { FlagPrefix = "peer-" },
            HeartbeatIntervalMs = 20,
            ElectionTimeoutMs = 400,
            SnapshotCatchUpEntries = 50,
            SnapshotCatchUpBytes = 0,
            Integrity = Integrity,
            StrictReconfigCheck = StrictReconfigCheck,
        };

    public string Url(int i) => $"{(tls is null ? "http" : "https")}://127.0.0.1:{ports[i]}";

    public async Task StartAsync(int i, ServerOptions? options = null) =>
        nodes[i] = await NodeStartup.StartAsync(
            options ?? Options(i, Enumerable.Range(0, 1)),
            TimeProvider.System,
            logger,
            Cancellation
        );

    public async Task StopAsync(int i)
    {
        await this[i].DisposeAsync();
        nodes[i] = null;
    }

    public async Task<StoreNode> LeaderAsync()
    {
        StoreNode? leader = null;
        await Wait.UntilAsync(
            () => (leader = Running.FirstOrDefault(node => node.Loop.Status.Role == RaftRole.Leader)) is not null,
            description: "a leader is elected"
        );
        return leader!;
    }

    /// <summary>Returns the indexes of the leader and of one follower.</summary>
    public async Task<(int Leader, int Follower)> RolesAsync()
    {
        var leader = Array.IndexOf(nodes, await LeaderAsync());
        return (leader, Enumerable.Range(0, nodes.Length).First(i => i != leader && nodes[i] is not null));
    }

    public static async Task<Reply> PutAsync(StoreNode node, string key, string value)
    {
        for (var attempt = 0; ; attempt++)
        {
            var put = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };
            var reply = await node.Loop.ProposeAsync(new() { Put = put });
            if (reply.Error is StoreError.None || attempt == 20)
                return reply;
            await Task.Delay(50, Cancellation);
        }
    }

    public static int Count(StoreNode node) =>
        (int)
            node
                .Loop.View.Range(
                    new()
                    {
                        Key = ByteString.CopyFrom(0),
                        RangeEnd = ByteString.CopyFrom(0),
                        CountOnly = true,
                    }
                )
                .Count;

    public static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    public async ValueTask DisposeAsync()
    {
        foreach (var node in Running)
            await node.DisposeAsync();
        Directory.Delete(directory, recursive: true);
    }
}
