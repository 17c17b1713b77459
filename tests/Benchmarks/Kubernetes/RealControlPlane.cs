using System.Globalization;
using LocalCluster;

namespace Benchmarks;

/// <summary>
/// A real kube-apiserver, controller manager and scheduler without nodes, on a cluster of their own. As under kubeadm,
/// they hold elections and renew their leases, which are the writes of an idle control plane.
/// </summary>
sealed class RealControlPlane : IAsyncDisposable
{
    static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);

    readonly DedicatedKubernetes kubernetes;

    /// <summary>Configures the members and the control plane without starting them.</summary>
    /// <param name="apiServerFlags">Additional flags for the API server.</param>
    public RealControlPlane(Contender contender, int size, Options options, params string[] apiServerFlags)
    {
        Target = new(contender, size, options);
        var port = Ports.Allocate().ToString(CultureInfo.InvariantCulture);
        Address = new($"https://127.0.0.1:{port}");
        DirectoryPath = Path.Combine(Target.Cluster.DirectoryPath, "kubernetes");
        string[] tls = Target.Cluster.Certificates?.ClientFiles is var (ca, certificate, key)
            ? [$"--etcd-cafile={ca}", $"--etcd-certfile={certificate}", $"--etcd-keyfile={key}"]
            : [];
        kubernetes = new(DirectoryPath, port, "10.90")
        {
            ApiServerArguments = string.Join(' ', ["--endpoint-reconciler-type=lease", .. tls, .. apiServerFlags]),
            ControllerManagerArguments = "--leader-elect=true",
        };
    }

    public Target Target { get; }

    /// <summary>The address of the API server.</summary>
    public Uri Address { get; }

    /// <summary>The state directory, which contains the certificates in <c>pki</c>.</summary>
    public string DirectoryPath { get; }

    /// <exception cref="MissingProgramException">The Kubernetes setup scripts are missing.</exception>
    /// <exception cref="IOException">A program did not start.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        DedicatedKubernetes.Require();
        WorkloadBenchmark.Log($"{Target.Contender}: starting a Kubernetes control plane");
        await Target.StartAsync(cancellationToken);
        var servers = string.Join(',', Target.Cluster.Members.Select(member => member.ClientUrl));
        Check(await kubernetes.RunAsync("up", Limit, "--control-plane-only", "--etcd-servers", servers));
        // Without nodes, the script starts no scheduler. Its function spawn registers one, so that it is stopped too.
        await ShellAsync(
            $". {Binaries.KubeScripts}/lib.sh;"
                + " spawn kube-scheduler kube-scheduler --kubeconfig=$KUBECONFIG --secure-port=0"
        );
    }

    /// <summary>Verifies that no program has exited, which would have lowered the load.</summary>
    /// <exception cref="IOException">A program has exited.</exception>
    public Task RequireRunningAsync() =>
        ShellAsync(
            $". {Binaries.KubeScripts}/lib.sh; for name in kube-apiserver kube-controller-manager kube-scheduler; do"
                + " alive $name || die \"$name has exited: $(tail $KUBE_RUN/logs/$name.log)\"; done"
        );

    public async ValueTask DisposeAsync()
    {
        await using (Target)
        {
            if (Directory.Exists(DirectoryPath))
                Check(await kubernetes.RunAsync("down", Limit));
        }
    }

    async Task ShellAsync(string line) => Check(await kubernetes.ShellAsync(line, Limit));

    void Check(ShellResult result)
    {
        if (result.ExitCode != 0)
            throw new IOException($"The Kubernetes control plane on {Target.Contender} failed: {result}");
    }
}
