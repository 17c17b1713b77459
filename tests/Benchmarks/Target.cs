using System.Net;
using Google.Protobuf;
using LocalCluster;
using Store.Protocol.Etcdserverpb;

namespace Benchmarks;

/// <summary>A product under test, with its cluster, its leader and the state of its workloads.</summary>
sealed class Target : IAsyncDisposable
{
    // Both products get an 8 GiB quota, so that neither runs out of space in a long run.
    const string Quota = "8589934592";
    const int PutsPerTransaction = 100;

    readonly LoopbackCluster cluster;
    readonly CompareAndSwapWorkload compareAndSwap = new();

    Target(LoopbackCluster cluster, MemberProcess leader, bool loadAll)
    {
        this.cluster = cluster;
        Leader = leader;
        Servers =
        [
            .. (loadAll ? cluster.Members : [leader]).Select(m => new IPEndPoint(IPAddress.Loopback, m.ClientPort)),
        ];
    }

    public Product Product => cluster.Product;
    public MemberProcess Leader { get; }
    public IPEndPoint[] Servers { get; }

    public static async Task<Target> StartAsync(
        Product product,
        int size,
        Options options,
        CancellationToken cancellationToken
    )
    {
        Directory.CreateDirectory(options.DirectoryPath);
        var members = await LoopbackCluster.StartAsync(
            product,
            size,
            cancellationToken,
            options.DirectoryPath,
            ["--quota-backend-bytes", Quota]
        );
        return new Target(members, await members.LeaderAsync(cancellationToken), options.LoadAll);
    }

    /// <summary>Returns the total CPU time that all members have used so far.</summary>
    public TimeSpan Cpu() => cluster.Members.Aggregate(TimeSpan.Zero, (sum, member) => sum + member.Cpu());

    public IEnumerable<long> ResidentBytes() => cluster.Members.Select(m => m.ResidentBytes());

    public string Logs() => cluster.Logs();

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

    public ValueTask DisposeAsync() => cluster.DisposeAsync();
}
