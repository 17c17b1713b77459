namespace Testing;

/// <summary>
/// A cluster of one, three or five members on the loopback interface. All members run the same product and bootstrap
/// together. The cluster's directory is deleted when the cluster is disposed.
/// </summary>
public sealed class LoopbackCluster : IAsyncDisposable
{
    readonly List<MemberProcess> members = [];
    readonly IReadOnlyList<string> extraFlags;
    int? memoryLimitMebibytes;

    LoopbackCluster(
        Product product,
        string directory,
        ClusterCertificates? certificates,
        IReadOnlyList<string> extraFlags
    )
    {
        Product = product;
        DirectoryPath = directory;
        Certificates = certificates;
        this.extraFlags = extraFlags;
    }

    public Product Product { get; }
    public string DirectoryPath { get; }

    /// <summary>The TLS certificates, or <c>null</c> for plaintext.</summary>
    public ClusterCertificates? Certificates { get; }

    /// <summary>The value of --initial-cluster-token, which makes the cluster and member IDs unique.</summary>
    public string Token { get; } = $"token-{Guid.NewGuid():N}";

    /// <summary>The value of --initial-cluster.</summary>
    public string InitialCluster => string.Join(',', members.Select(m => $"{m.Name}={m.PeerUrl}"));
    public IReadOnlyList<MemberProcess> Members => members;
    public MemberProcess this[int index] => members[index];
    public string Endpoints => string.Join(',', members.Select(m => m.Endpoint));

    /// <summary>Starts a cluster and waits until it is ready.</summary>
    /// <param name="directory">
    /// The parent of the cluster's temporary directory. The default is the system's temporary directory.
    /// </param>
    /// <param name="flags">Additional flags for each member.</param>
    public static Task<LoopbackCluster> StartAsync(
        Product product,
        int size,
        CancellationToken cancellationToken,
        string? directory = null,
        params string[] flags
    ) => StartAsync(Create(product, size, directory, flags), cancellationToken);

    /// <summary>Starts a cluster and waits until it is ready.</summary>
    /// <param name="certificates">The TLS certificates, which the caller owns, or <c>null</c> for plaintext.</param>
    public static Task<LoopbackCluster> StartAsync(
        Product product,
        int size,
        ClusterCertificates? certificates,
        CancellationToken cancellationToken,
        params string[] flags
    ) => StartAsync(Create(product, size, certificates, flags), cancellationToken);

    static async Task<LoopbackCluster> StartAsync(LoopbackCluster cluster, CancellationToken cancellationToken)
    {
        try
        {
            foreach (var member in cluster.members)
                member.Start();
            await cluster.WaitUntilReadyAsync(cancellationToken);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    /// <summary>Configures the members without starting them.</summary>
    public static LoopbackCluster Create(Product product, int size, string? directory = null, params string[] flags) =>
        Create(product, size, directory, null, flags);

    /// <summary>Configures the members without starting them.</summary>
    /// <param name="certificates">The TLS certificates, which the caller owns, or <c>null</c> for plaintext.</param>
    public static LoopbackCluster Create(
        Product product,
        int size,
        ClusterCertificates? certificates,
        params string[] flags
    ) => Create(product, size, null, certificates, flags);

    /// <summary>Configures the members without starting them.</summary>
    /// <param name="directory">The parent of the cluster's directory, or <c>null</c> for the default.</param>
    /// <param name="certificates">The TLS certificates, which the caller owns, or <c>null</c> for plaintext.</param>
    public static LoopbackCluster Create(
        Product product,
        int size,
        string? directory,
        ClusterCertificates? certificates,
        string[] flags
    )
    {
        var root = Path.Combine(
            directory ?? Path.GetTempPath(),
            $"{product}-{Guid.NewGuid():N}"[..18].ToLowerInvariant()
        );
        var cluster = new LoopbackCluster(product, root, certificates, flags);
        var addresses = Enumerable
            .Range(0, size)
            .Select(n => (Name: $"m{n}", Client: Ports.Allocate(), Peer: Ports.Allocate()))
            .ToArray();
        var initial = string.Join(',', addresses.Select(p => $"{p.Name}={cluster.Scheme}://127.0.0.1:{p.Peer}"));
        foreach (var (name, client, peer) in addresses)
            cluster.members.Add(cluster.CreateMember(name, client, peer, initial, "new"));
        return cluster;
    }

    /// <summary>
    /// Configures an additional member that joins this running cluster. MemberAdd with its peer URL must succeed before
    /// the member is started.
    /// </summary>
    public MemberProcess Join(string name, int clientPort, int peerPort)
    {
        var initial = $"{InitialCluster},{name}={Scheme}://127.0.0.1:{peerPort}";
        var member = CreateMember(name, clientPort, peerPort, initial, "existing");
        members.Add(member);
        return member;
    }

    /// <summary>Runs each member, including those that join later, in its own cgroup from its next start.</summary>
    public void LimitMemory(int mebibytes)
    {
        memoryLimitMebibytes = mebibytes;
        members.ForEach(member => member.MemoryLimitMebibytes = mebibytes);
    }

    public async Task WaitUntilReadyAsync(CancellationToken cancellationToken)
    {
        foreach (var member in members)
            await member.WaitUntilReadyAsync(cancellationToken);
    }

    /// <summary>Polls the members until one reports that it is the leader.</summary>
    public async Task<MemberProcess> LeaderAsync(CancellationToken cancellationToken) =>
        (await Wait.ForAsync(() => FindLeaderAsync(cancellationToken), leader => leader is not null))!;

    async Task<MemberProcess?> FindLeaderAsync(CancellationToken cancellationToken)
    {
        foreach (var member in members.Where(m => m.IsRunning))
        {
            try
            {
                var status = await member.StatusAsync(cancellationToken);
                if (status.Leader != 0 && status.Leader == status.Header.MemberId)
                    return member;
            }
            catch (Grpc.Core.RpcException) when (!cancellationToken.IsCancellationRequested)
            {
                // The member is starting, paused or stopped, so try the next one.
            }
        }
        return null;
    }

    /// <summary>Returns the last lines of every member's log, for use in failure messages.</summary>
    public string Logs() =>
        string.Join("\n\n", members.Select(m => $"--- {m.Product} {m.Name} (running: {m.IsRunning})\n{m.LogTail()}"));

    public async ValueTask DisposeAsync()
    {
        foreach (var member in members)
            await member.DisposeAsync();
        try
        {
            Directory.Delete(DirectoryPath, recursive: true);
        }
        catch (IOException)
        {
            // A test made the directory read-only, or the directory was never created. It is safe to leave a temporary
            // directory behind.
        }
    }

    string Scheme => Certificates is null ? "http" : "https";

    MemberProcess CreateMember(string name, int clientPort, int peerPort, string initialCluster, string state)
    {
        var directory = Path.Combine(DirectoryPath, name);
        string[] flags =
        [
            "--name",
            name,
            "--data-dir",
            Path.Combine(directory, "data"),
            "--listen-client-urls",
            $"{Scheme}://127.0.0.1:{clientPort}",
            "--advertise-client-urls",
            $"{Scheme}://127.0.0.1:{clientPort}",
            "--listen-peer-urls",
            $"{Scheme}://127.0.0.1:{peerPort}",
            "--initial-advertise-peer-urls",
            $"{Scheme}://127.0.0.1:{peerPort}",
            "--initial-cluster",
            initialCluster,
            "--initial-cluster-state",
            state,
            "--initial-cluster-token",
            Token,
            .. Certificates?.MemberFlags ?? [],
            .. extraFlags,
        ];
        return new MemberProcess(Product, name, directory, clientPort, peerPort, flags, Certificates)
        {
            MemoryLimitMebibytes = memoryLimitMebibytes,
        };
    }
}
