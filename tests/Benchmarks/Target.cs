using System.Net;
using Google.Protobuf;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>A server under test, with its cluster, its leader and the state of its workloads.</summary>
sealed class Target : IAsyncDisposable
{
    // Both products get an 8 GiB quota, so that neither runs out of space in a long run.
    const string Quota = "8589934592";
    const int PutsPerTransaction = 100;

    readonly CompareAndSwapWorkload compareAndSwap = new();
    readonly bool loadAll;

    /// <summary>Configures the cluster without starting it.</summary>
    /// <param name="flags">Additional flags for each member.</param>
    public Target(Contender contender, int size, Options options, params string[] flags)
    {
        (Contender, loadAll) = (contender, options.LoadAll);
        Cluster = LoopbackCluster.Create(
            contender.Product,
            size,
            Directory.CreateDirectory(options.DirectoryPath).FullName,
            options.Plaintext ? null : new ClusterCertificates(),
            ["--quota-backend-bytes", Quota, .. flags]
        );
        foreach (var member in Cluster.Members)
            member.Program = contender.Program ?? member.Program;
        Leader = Cluster[0];
    }

    public Contender Contender { get; }
    public LoopbackCluster Cluster { get; }

    /// <summary>The member that was the leader when <see cref="StartAsync"/> returned.</summary>
    public MemberProcess Leader { get; private set; }

    /// <summary>Starts the members and waits for a leader.</summary>
    public async Task StartAsync(CancellationToken cancellationToken, bool servesKeys = true)
    {
        foreach (var member in Cluster.Members)
            member.Start();
        if (servesKeys)
            await Cluster.WaitUntilReadyAsync(cancellationToken);
        Leader = await Cluster.LeaderAsync(cancellationToken);
    }

    /// <summary>
    /// Connects a load generator. The requests in flight are split evenly into connections and streams. For example, 64
    /// requests use 8 connections with 8 streams each.
    /// </summary>
    /// <param name="perSecond">The maximum request rate, or zero for no limit.</param>
    public LoadLoop Connect(IWorkload workload, int outstanding, double perSecond = 0)
    {
        var connections = Math.Max(1, (int)Math.Sqrt(outstanding));
        return new(
            [.. (loadAll ? Cluster.Members : [Leader]).Select(m => new IPEndPoint(IPAddress.Loopback, m.ClientPort))],
            workload,
            connections,
            outstanding / connections,
            certificates: Cluster.Certificates
        )
        {
            PerSecond = perSecond,
        };
    }

    /// <summary>Returns the total CPU time that all members have used so far.</summary>
    public TimeSpan Cpu() => Cluster.Members.Aggregate(TimeSpan.Zero, (sum, member) => sum + member.Cpu());

    public IEnumerable<long> ResidentBytes() => Cluster.Members.Select(m => m.ResidentBytes());

    public string Logs() => Cluster.Logs();

    /// <summary>
    /// Returns a new workload. The compare-and-swap workload is reused, because it tracks revisions for the lifetime of
    /// the cluster.
    /// </summary>
    public IWorkload Workload(string name) =>
        name switch
        {
            "put" => new PutWorkload(),
            "cas" => compareAndSwap,
            "get" => new GetWorkload(),
            "range" => new RangeWorkload(),
            _ => throw new InvalidOperationException($"{name} is not a request workload."),
        };

    /// <summary>Writes the keys in batched transactions.</summary>
    public async Task StoreAsync(IEnumerable<byte[]> keys, CancellationToken cancellationToken)
    {
        var kv = new KV.KVClient(Leader.Channel);
        var random = new Random(6);
        foreach (var chunk in keys.Chunk(PutsPerTransaction))
        {
            var transaction = new TxnRequest();
            foreach (var key in chunk)
            {
                transaction.Success.Add(
                    new RequestOp
                    {
                        RequestPut = new PutRequest
                        {
                            Key = ByteString.CopyFrom(key),
                            Value = ByteString.CopyFrom(Keys.Value(random)),
                        },
                    }
                );
            }
            await kv.TxnAsync(transaction, cancellationToken: cancellationToken);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        Cluster.Certificates?.Dispose();
    }
}
