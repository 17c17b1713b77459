using k8s;
using k8s.Models;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>The collection of tests that share one operator installation on one Kubernetes cluster.</summary>
[CollectionDefinition]
public sealed class KubernetesInstallation : ICollectionFixture<KubernetesDemo>;

/// <summary>
/// Starts a cluster with three nodes, points kubectl and Helm to it, and installs the operator with <c>make demo</c>.
/// The images contain the programs that <c>make build</c> has put in out/. The default namespace and the operator's are
/// <see cref="StrictNamespace">strict</see>.
/// </summary>
public sealed class KubernetesDemo : IAsyncLifetime
{
    public static readonly string[] Nodes = ["node-1", "node-2", "node-3"];

    public static LocalKubernetes Cluster { get; } =
        new($"demo-{LocalKubernetes.DemoNetwork}", LocalKubernetes.DemoNetwork)
        {
            ApiServerArguments = StrictNamespace.ApiServerArguments,
        };

    /// <summary>The output of <c>make demo</c>.</summary>
    public string Output { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        await Cluster.StartAsync(Nodes.Length);
        await Cluster.UseAsDefaultAsync();
        await StrictNamespace.InstallAsync();
        await StrictNamespace.CreateAsync("default");
        await StrictNamespace.CreateAsync("store-system");
        var variables = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["PROGRAMS"] = "made",
            ["BASES"] = "local",
            ["DEMO_DIR"] = "out/test/demo",
        };
        Output = (await Shell.RunAsync("make", ["demo"], variables, TimeSpan.FromMinutes(15))).Succeeded().Output;
    }

    /// <summary>Returns the endpoint at which this process can reach the client Service of a StoreCluster.</summary>
    internal static async Task<ClientEndpoint> ClientEndpointAsync(string name)
    {
        var address = await Kubectl.RunAsync("get", "service", name, "-o", "jsonpath={.spec.clusterIP}");
        return await ClientEndpoint.OpenAsync(name, $"http://{address}:2379");
    }

    /// <summary>Sends SIGKILL through the node's containerd, because the image has no shell.</summary>
    internal static async Task KillContainerAsync(V1Pod pod, string name)
    {
        var container = pod.Status.ContainerStatuses.Single(status => status.Name == name).ContainerID.Split("://")[1];
        var script = $"""
            . {LocalKubernetes.Scripts}/lib.sh
            nsenter -t "$(node_pid {pod.Spec.NodeName})" -m -n -p -- ctr -n k8s.io tasks kill -s SIGKILL {container}
            """;
        (await Cluster.ShellAsync(script, TimeSpan.FromMinutes(1))).Succeeded();
    }

    /// <summary>Waits until the kubelet has written the content to a file in one of the pod's volumes.</summary>
    internal static async Task UntilMountedAsync(string @namespace, string name, string file, string content)
    {
        var pod = await Kubectl.ReadAsync(api => api.ReadNamespacedPodAsync(name, @namespace));
        var script = $"""
            . {LocalKubernetes.Scripts}/lib.sh
            nsenter -t "$(node_pid {pod.Spec.NodeName})" -m -- \
              sh -c 'cat /var/lib/kubelet/pods/{pod.Uid()}/volumes/*/*/{file}'
            """;
        await Wait.ForAsync(
            async () => (await Cluster.ShellAsync(script, TimeSpan.FromMinutes(1))).Output,
            mounted => mounted == content,
            TimeSpan.FromMinutes(3)
        );
    }

    /// <summary>Runs an action while all nodes are cordoned, so that deleted pods stay down.</summary>
    internal static async Task WithoutSchedulingAsync(Func<Task> action)
    {
        await Kubectl.RunAsync(["cordon", .. Nodes]);
        try
        {
            await action();
        }
        finally
        {
            await Kubectl.RunAsync(["uncordon", .. Nodes]);
        }
    }

    public ValueTask DisposeAsync() => Cluster.DisposeAsync();
}
