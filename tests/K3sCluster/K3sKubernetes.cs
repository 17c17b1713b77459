using System.Diagnostics;
using DotNet.Testcontainers.Builders;
using Testcontainers.K3s;

namespace K3sCluster;

/// <summary>
/// A single-node K3s cluster that Testcontainers runs in Docker. The tests connect to pods and Services by IP address,
/// so the host gets a route to them through the container.
/// </summary>
sealed class K3sKubernetes : IAsyncDisposable
{
    /// <summary>K3s's default ranges for pods (10.42.0.0/16) and Services (10.43.0.0/16).</summary>
    const string ClusterAddresses = "10.42.0.0/15";

    static readonly string[] Command =
    [
        "server",
        "--disable=traefik,metrics-server,servicelb",
        // The operator's NetworkPolicies would block the tests, which connect from outside the cluster.
        "--disable-network-policy",
        // The host's disk may be nearly full, and the kubelet cannot pull a loaded image again after deleting it.
        "--kubelet-arg=image-gc-high-threshold=100",
        "--kubelet-arg=eviction-hard=nodefs.available<1%,imagefs.available<1%",
    ];

    readonly string directory = Directory.CreateTempSubdirectory("k3s-").FullName;
    K3sContainer? container;
    bool isRouted;

    public static string Image =>
        Environment.GetEnvironmentVariable("K3S_IMAGE") is { Length: > 0 } image ? image : "rancher/k3s:v1.34.1-k3s1";

    /// <summary>The path of the administrator's kubeconfig.</summary>
    public string KubeConfig => Path.Combine(directory, "kubeconfig");

    /// <summary>The path of a script that loads the image archive in its first argument into the node.</summary>
    public string LoadImage => Path.Combine(directory, "load-image");

    /// <summary>Starts the cluster and waits up to five minutes until its DNS server is available.</summary>
    public async Task StartAsync()
    {
        container = new K3sBuilder(Image)
            // WithCommand would append to the module's default command.
            .WithCreateParameterModifier(parameters => parameters.Cmd = Command)
            .WithWaitStrategy(
                Wait.ForUnixContainer()
                    .UntilCommandIsCompleted(
                        ["kubectl", "wait", "-n", "kube-system", "--for=condition=Available", "deployment/coredns"],
                        wait => wait.WithTimeout(TimeSpan.FromMinutes(5))
                    )
            )
            .Build();
        await container.StartAsync();
        await File.WriteAllTextAsync(KubeConfig, await container.GetKubeconfigAsync());
        await File.WriteAllTextAsync(
            LoadImage,
            $"#!/bin/sh\nexec docker exec -i {container.Id} ctr --namespace k8s.io images import - <\"$1\"\n"
        );
        File.SetUnixFileMode(LoadImage, UnixFileMode.UserRead | UnixFileMode.UserExecute);
        // "add" fails if the route exists, so a cluster that the host already uses is not disconnected.
        isRouted = await RouteAsync("add", ClusterAddresses, "via", container.IpAddress);
        if (!isRouted)
            throw new InvalidOperationException($"the route to {ClusterAddresses} cannot be added");
    }

    public async ValueTask DisposeAsync()
    {
        if (isRouted)
            await RouteAsync("delete", ClusterAddresses);
        if (container is not null)
            await container.DisposeAsync();
        Directory.Delete(directory, recursive: true);
    }

    static async Task<bool> RouteAsync(params string[] arguments)
    {
        using var ip = Process.Start("ip", ["route", .. arguments]);
        await ip.WaitForExitAsync();
        return ip.ExitCode == 0;
    }
}
