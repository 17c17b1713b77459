namespace Testing;

/// <summary>A real Kubernetes cluster on this machine, run by the scripts in tests/environments/kubernetes.</summary>
/// <param name="name">Distinguishes clusters that can run at the same time.</param>
/// <param name="network">The first two octets of the cluster's IP addresses, which must be unique too.</param>
public sealed class LocalKubernetes(string name, string network) : IAsyncDisposable
{
    public static readonly string Scripts = Repository.At("tests/environments/kubernetes");

    /// <summary>Distinguishes the checkouts that run the operator on real pods at the same time.</summary>
    public static readonly string DemoNetwork = Environment.GetEnvironmentVariable("DEMO_NETWORK") ?? "10.85";

    static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);

    readonly int etcdPort = Ports.Allocate();
    readonly int etcdPeerPort = Ports.Allocate();
    string[] startArguments = [];

    /// <summary>The port of the API server.</summary>
    public int Port { get; } = Ports.Allocate();

    /// <summary>The state directory, which contains <c>logs</c>, <c>pids</c>, <c>pki</c> and <c>volumes</c>.</summary>
    public string DirectoryPath { get; } = $"/var/tmp/kube-{name}";

    public string Kubeconfig => Path.Combine(DirectoryPath, "kubeconfig");

    /// <summary>The Kubernetes version, such as 1.29.4, or <c>null</c> for the scripts' default.</summary>
    public string? Version { get; init; }

    /// <summary>Additional flags for the API server, separated by spaces.</summary>
    public string ApiServerArguments { get; init; } = "";

    /// <summary>Additional flags for the controller manager, separated by spaces.</summary>
    public string ControllerManagerArguments { get; init; } = "";

    /// <summary>Removes what a killed run left behind, starts the cluster, and waits until it is ready.</summary>
    /// <param name="nodes">The number of nodes. Without nodes, pods are created but do not run.</param>
    /// <param name="etcdServers">The client URLs of a running store, or <c>null</c> to start etcd.</param>
    public async Task StartAsync(int nodes, string? etcdServers = null)
    {
        Prerequisite.RequireRoot("Starting Kubernetes");
        startArguments = ["--nodes", $"{nodes}", .. etcdServers is null ? [] : new[] { "--etcd-servers", etcdServers }];
        await DisposeAsync();
        await RepairAsync();
    }

    /// <summary>Starts the nodes and control plane components that were killed.</summary>
    public async Task RepairAsync() => (await RunAsync("up", Limit, startArguments)).Succeeded();

    /// <summary>Restarts the API server on a store, so that it reads its configuration files again.</summary>
    public async Task RestartApiServerAsync(string etcdServers)
    {
        const string Kill = "pid=$(<$KUBE_RUN/pids/kube-apiserver.pid); kill -KILL $pid; tail --pid=$pid -f /dev/null";
        (await ShellAsync(Kill, Limit)).Succeeded();
        startArguments = [.. startArguments[..2], "--etcd-servers", etcdServers];
        await RepairAsync();
    }

    /// <summary>Kills a node and all of its pods.</summary>
    public async Task KillNodeAsync(string node) => (await RunAsync("kill-node", Limit, node)).Succeeded();

    /// <summary>Points kubectl, helm and the Kubernetes client of this process and its children here.</summary>
    public async Task UseAsDefaultAsync()
    {
        foreach (var variable in new[] { "KUBECONFIG", "KUBE_RUN", "LOAD_IMAGE", "PATH" })
        {
            var value = (await ShellAsync($"printenv {variable}", Limit)).Succeeded().Output.TrimEnd();
            Environment.SetEnvironmentVariable(variable, value);
        }
    }

    /// <summary>Runs one of the scripts that start, inspect or stop the cluster.</summary>
    public Task<ShellResult> RunAsync(string script, TimeSpan limit, params string[] arguments) =>
        Shell.RunAsync(Path.Combine(Scripts, script), arguments, Variables(), limit);

    /// <summary>Runs a bash command line in which kubectl and helm use this cluster.</summary>
    public Task<ShellResult> ShellAsync(string line, TimeSpan limit, string? input = null) =>
        Shell.RunAsync("bash", ["-c", $". {DirectoryPath}/env; {line}"], Variables(), limit, input);

    public async ValueTask DisposeAsync() => (await RunAsync("down", Limit)).Succeeded();

    Dictionary<string, string> Variables() =>
        new(StringComparer.Ordinal)
        {
            ["KUBE_RUN"] = DirectoryPath,
            ["KUBE_NET"] = network,
            ["KUBE_PORT"] = $"{Port}",
            ["KUBE_ETCD_PORTS"] = $"{etcdPort} {etcdPeerPort}",
            ["KUBE_VERSION"] = Version ?? "",
            ["KUBE_APISERVER_ARGS"] = ApiServerArguments,
            ["KUBE_CONTROLLER_MANAGER_ARGS"] = ControllerManagerArguments,
        };
}
