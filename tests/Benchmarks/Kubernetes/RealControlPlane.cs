namespace Benchmarks;

/// <summary>
/// A real kube-apiserver, controller manager and scheduler without nodes, on a cluster of their own. As under kubeadm,
/// they hold elections and renew their leases, which are the writes of an idle control plane.
/// </summary>
sealed class RealControlPlane : IAsyncDisposable
{
    static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);

    readonly LocalKubernetes kubernetes;

    /// <summary>Configures the members and the control plane without starting them.</summary>
    /// <param name="apiServerFlags">Additional flags for the API server.</param>
    public RealControlPlane(Contender contender, int size, Options options, params string[] apiServerFlags)
    {
        Target = new(contender, size, options);
        string[] tls = Target.Cluster.Certificates?.ClientFiles is var (ca, certificate, key)
            ? [$"--etcd-cafile={ca}", $"--etcd-certfile={certificate}", $"--etcd-keyfile={key}"]
            : [];
        kubernetes = new(Path.GetFileName(Target.Cluster.DirectoryPath), "10.90")
        {
            ApiServerArguments = string.Join(' ', ["--endpoint-reconciler-type=lease", .. tls, .. apiServerFlags]),
            ControllerManagerArguments = "--leader-elect=true",
        };
    }

    public Target Target { get; }

    /// <summary>The address of the API server.</summary>
    public Uri Address => new($"https://127.0.0.1:{kubernetes.Port}");

    /// <summary>The state directory, which contains the certificates in <c>pki</c>.</summary>
    public string DirectoryPath => kubernetes.DirectoryPath;

    /// <exception cref="IOException">A program did not start.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        WorkloadBenchmark.Log($"{Target.Contender}: starting a Kubernetes control plane");
        await Target.StartAsync(cancellationToken);
        var servers = string.Join(',', Target.Cluster.Members.Select(member => member.ClientUrl));
        await kubernetes.StartAsync(nodes: 0, servers);
        // Without nodes, the script starts no scheduler. Its function spawn registers one, so that it is stopped too.
        await ShellAsync(
            $". {LocalKubernetes.Scripts}/lib.sh;"
                + " spawn kube-scheduler kube-scheduler --kubeconfig=$KUBECONFIG --secure-port=0"
        );
    }

    /// <summary>Verifies that no program has exited, which would have lowered the load.</summary>
    /// <exception cref="IOException">A program has exited.</exception>
    public Task RequireRunningAsync() =>
        ShellAsync(
            $". {LocalKubernetes.Scripts}/lib.sh; for name in kube-apiserver kube-controller-manager kube-scheduler; do"
                + " alive $name || die \"$name has exited: $(tail $KUBE_RUN/logs/$name.log)\"; done"
        );

    public async ValueTask DisposeAsync()
    {
        await using (Target)
            await kubernetes.DisposeAsync();
    }

    async Task ShellAsync(string line) => Check(await kubernetes.ShellAsync(line, Limit));

    void Check(ShellResult result)
    {
        if (result.ExitCode != 0)
            throw new IOException($"The Kubernetes control plane on {Target.Contender} failed: {result}");
    }
}
