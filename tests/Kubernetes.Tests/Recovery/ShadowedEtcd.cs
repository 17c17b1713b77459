namespace Kubernetes.Tests;

/// <summary>An etcd member with client certificates and authentication, which runs on the host.</summary>
/// <param name="host">The address at which pods reach the host.</param>
sealed class ShadowedEtcd(string host) : IAsyncDisposable
{
    public const string Password = "correct-horse";

    LoopbackCluster? cluster;

    public ClusterCertificates Certificates { get; } = new(host, "127.0.0.1");

    public string Url => $"https://{host}:{Member.ClientPort}";

    MemberProcess Member => cluster![0];

    public async Task StartAsync()
    {
        cluster = LoopbackCluster.Create(Product.Etcd, 1, Certificates);
        await RestartAsync();
        await RunAsync("user", "add", $"root:{Password}");
        await RunAsync("user", "grant-role", "root", "root");
        await RunAsync("auth", "enable");
    }

    public Task<ShellResult> TryAsync(params string[] arguments) =>
        Etcdctl.RunAsync("3.5", Url, [.. Certificates.EtcdctlFlags, $"--user=root:{Password}", .. arguments]);

    public async Task<string> RunAsync(params string[] arguments) => (await TryAsync(arguments)).Succeeded().Output;

    public Task SaveAsync() => RunAsync("snapshot", "save", Snapshot);

    /// <summary>Discards the changes since <see cref="SaveAsync"/>.</summary>
    public async Task RestoreAsync()
    {
        Member.Kill();
        Directory.Delete(Member.DataDirectory, recursive: true);
        string[] identity =
        [
            $"--data-dir={Member.DataDirectory}",
            $"--name={Member.Name}",
            $"--initial-cluster={cluster!.InitialCluster}",
            $"--initial-advertise-peer-urls={Member.PeerUrl}",
        ];
        Shell.Run(Binaries.Etcdutl, ["snapshot", "restore", Snapshot, .. identity]).Succeeded();
        await RestartAsync();
    }

    public async Task RestartAsync()
    {
        Member.Kill();
        Member.Start($"--listen-client-urls={Member.ClientUrl},{Url}", $"--advertise-client-urls={Url}");
        await Wait.ForAsync(() => TryAsync("get", "health"), result => result.ExitCode == 0);
    }

    public async ValueTask DisposeAsync()
    {
        if (cluster is not null)
            await cluster.DisposeAsync();
        Certificates.Dispose();
    }

    string Snapshot => Path.Combine(cluster!.DirectoryPath, "etcd.db");
}
