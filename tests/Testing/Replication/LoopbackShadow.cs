using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Xunit;
using static Store.Protocol.Replication.ReplicationService;

namespace Testing;

/// <summary>An etcd cluster and its shadow. Each etcd member advertises a proxy that only the shadow uses.</summary>
public sealed class LoopbackShadow : IAsyncDisposable
{
    readonly Dictionary<MemberProcess, (TcpProxy Proxy, string Url)> proxies = [];

    LoopbackShadow(LoopbackCluster etcd, int size, string[] flags)
    {
        Etcd = etcd;
        var urls = string.Join(',', etcd.Members.Select(UrlOf));
        string[] tls = etcd.Certificates?.ClientFiles is var (ca, certificate, key)
            ? [$"--shadow-cacert={ca}", $"--shadow-cert={certificate}", $"--shadow-key={key}"]
            : [];
        Cluster = LoopbackCluster.Create(
            Product.Store,
            size,
            directory: null,
            [$"--shadow-of={urls}", .. tls, .. flags]
        );
    }

    public LoopbackCluster Etcd { get; }

    public LoopbackCluster Cluster { get; }

    public MemberProcess Member => Cluster[0];

    public IEnumerable<TcpProxy> Proxies => proxies.Values.Select(each => each.Proxy);

    public ReplicationServiceClient Links => new(Member.Channel);

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>Starts etcd with one key, but not the shadow.</summary>
    /// <param name="certificates">The certificates of etcd, or <c>null</c> for plaintext.</param>
    /// <param name="flags">Additional flags for the members of the shadow.</param>
    public static async Task<LoopbackShadow> CreateAsync(
        int etcdSize = 1,
        int size = 1,
        ClusterCertificates? certificates = null,
        string? etcdProgram = null,
        params string[] flags
    )
    {
        var shadow = new LoopbackShadow(LoopbackCluster.Create(Product.Etcd, etcdSize, certificates), size, flags);
        try
        {
            foreach (var member in shadow.Etcd.Members)
            {
                member.Program = etcdProgram ?? member.Program;
                shadow.StartEtcd(member);
            }
            await shadow.Etcd.WaitUntilReadyAsync(Token);
            await shadow.PutAsync("first");
            return shadow;
        }
        catch
        {
            await shadow.DisposeAsync();
            throw;
        }
    }

    /// <summary>Starts the members of the shadow, and waits until it has caught up with etcd.</summary>
    public async Task<ReplicationStatus> StartAsync(params string[] flags)
    {
        foreach (var member in Cluster.Members.Where(member => !member.IsRunning))
            member.Start(flags);
        await Member.WaitUntilListeningAsync(Token);
        return await UntilCurrentAsync();
    }

    public void StartEtcd(MemberProcess member) => member.Start($"--advertise-client-urls={UrlOf(member)}");

    public void Partition() => Proxies.ToList().ForEach(proxy => proxy.Partition());

    public void Heal() => Proxies.ToList().ForEach(proxy => proxy.Heal());

    /// <summary>Writes a key to etcd, and returns the revision.</summary>
    public async Task<long> PutAsync(string key, string value = "")
    {
        var request = new PutRequest { Key = ByteString.CopyFromUtf8(key), Value = ByteString.CopyFromUtf8(value) };
        return (await new KV.KVClient(RunningEtcd.Channel).PutAsync(request, cancellationToken: Token)).Header.Revision;
    }

    public async Task CompactAsync(long revision) =>
        await new KV.KVClient(RunningEtcd.Channel).CompactAsync(
            new() { Revision = revision, Physical = true },
            cancellationToken: Token
        );

    /// <summary>Saves a snapshot of etcd, and returns its path.</summary>
    public async Task<string> SaveEtcdAsync()
    {
        var file = Path.Combine(Etcd.DirectoryPath, $"{Guid.NewGuid():n}.db");
        (await Etcdctl.RunAsync("3.5", RunningEtcd.ClientUrl, ["snapshot", "save", file])).Succeeded();
        return file;
    }

    /// <summary>Destroys the data of a one-member etcd, and restarts it from a snapshot or empty.</summary>
    /// <param name="flags">Additional flags for etcdutl. Without another token, etcd keeps its cluster ID.</param>
    public async Task RestoreEtcdAsync(string? snapshot, params string[] flags)
    {
        var member = Etcd.Members.Single();
        member.Kill();
        Directory.Delete(member.DataDirectory, recursive: true);
        string[] identity =
        [
            $"--data-dir={member.DataDirectory}",
            $"--name={member.Name}",
            $"--initial-cluster={Etcd.InitialCluster}",
            $"--initial-cluster-token={Etcd.Token}",
            $"--initial-advertise-peer-urls={member.PeerUrl}",
        ];
        if (snapshot is not null)
            Shell.Run(Binaries.Etcdutl, ["snapshot", "restore", snapshot, .. identity, .. flags]).Succeeded();
        StartEtcd(member);
        await member.WaitUntilReadyAsync(Token);
    }

    public Task<ReplicationStatus> UntilAsync(Func<ReplicationStatus, bool> condition) =>
        Links.UntilAsync(status => status.Cluster is not null && condition(status), Token);

    public Task<ReplicationStatus> UntilProblemAsync(ProblemReason reason) =>
        UntilAsync(status => status.Cluster.Progress.Problem?.Reason == reason);

    /// <summary>Waits until the shadow has every write that etcd acknowledged before the call.</summary>
    public Task<ReplicationStatus> UntilCurrentAsync()
    {
        var nowMs = DateTimeOffset.UtcNow.ToUnixTimeMilliseconds();
        return UntilAsync(status =>
            status.Cluster is { Link: { Stage: LinkStage.Following, Copy: null }, Progress: { Problem: null } progress }
            && progress.SyncedTimeMs > nowMs
        );
    }

    /// <summary>Waits until the shadow has caught up, and compares all keys. etcd must be idle.</summary>
    public async Task<ReplicationStatus> RequireEqualAsync()
    {
        var status = await UntilCurrentAsync();
        var (expected, actual) = (await ReadAsync(RunningEtcd, serializable: false), await ReadAsync(Member));
        Assert.Equal(expected.Header.Revision, actual.Header.Revision);
        Assert.Equal(expected.Kvs, actual.Kvs);
        return status;
    }

    /// <summary>Returns all keys of a member of etcd or of the shadow.</summary>
    public static async Task<RangeResponse> ReadAsync(MemberProcess member, long revision = 0, bool serializable = true)
    {
        var request = new RangeRequest
        {
            Key = ByteString.CopyFrom(0),
            RangeEnd = ByteString.CopyFrom(0),
            Revision = revision,
            Serializable = serializable,
        };
        return await new KV.KVClient(member.Channel).RangeAsync(request, null, DateTime.UtcNow.AddSeconds(30), Token);
    }

    /// <summary>Runs a command of the store's program with the shadow as its endpoint.</summary>
    public Task<ShellResult> RunAsync(string line) =>
        Shell.RunAsync(
            Binaries.Store,
            [.. line.Split(' '), $"--endpoints={Member.ClientUrl}"],
            null,
            Wait.DefaultTimeout
        );

    public async ValueTask DisposeAsync()
    {
        await Cluster.DisposeAsync();
        foreach (var proxy in Proxies)
            await proxy.DisposeAsync();
        await Etcd.DisposeAsync();
    }

    MemberProcess RunningEtcd => Etcd.Members.First(member => member.IsRunning);

    string UrlOf(MemberProcess member)
    {
        if (proxies.TryGetValue(member, out var known))
            return known.Url;
        var port = Ports.Allocate();
        var url = $"{new Uri(member.ClientUrl).Scheme}://127.0.0.1:{port}";
        proxies[member] = (new TcpProxy(port, member.ClientPort), url);
        return url;
    }
}
