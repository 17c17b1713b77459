using System.Globalization;
using Testcontainers.K3s;

namespace EndToEnd.Tests;

/// <summary>
/// A single-node K3s cluster that Testcontainers runs in Docker. Only published ports are reachable from outside the
/// container: the API server port and a few node ports for Services.
/// </summary>
/// <param name="dockerEndpoint">
/// The Docker endpoint. If <c>null</c>, Testcontainers uses DOCKER_HOST or the default sockets.
/// </param>
sealed class K3sKubernetes(string? dockerEndpoint = null) : IKubernetes
{
    const int FirstNodePort = 30000;
    const int NodePorts = 4;

    readonly string directory = Directory.CreateTempSubdirectory("k3s-").FullName;
    K3sContainer? container;
    ImageLoader? loader;
    int servicesPublished;

    static string Image =>
        Environment.GetEnvironmentVariable("K3S_IMAGE") is { Length: > 0 } image ? image : "rancher/k3s:v1.34.1-k3s1";

    public bool CanReachPods => false;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        try
        {
            container = CreateBuilder().Build();
            await container.StartAsync(cancellationToken);
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            throw new InvalidOperationException(
                $"{KubernetesSelector.Variable}=k3s requires a Docker daemon that can run {Image} as a privileged"
                    + $" container: {failure.Message}\nStart Docker or set DOCKER_HOST. If Docker is not available,"
                    + $" unset {KubernetesSelector.Variable} and set KUBECONFIG.",
                failure
            );
        }
        var kubeConfig = Path.Combine(directory, "kubeconfig");
        await File.WriteAllTextAsync(kubeConfig, await container.GetKubeconfigAsync(), cancellationToken);
        loader = ImageLoader.Start(ImportAsync);
        Environment.SetEnvironmentVariable("KUBECONFIG", kubeConfig);
        Environment.SetEnvironmentVariable("LOAD_IMAGE", loader.Command);
    }

    /// <summary>
    /// Creates a NodePort Service that selects the same pods as the given Service and uses a published port. Returns
    /// the URL of the new Service.
    /// </summary>
    public async Task<string> EndpointAsync(string service)
    {
        var selector = (await Kubectl.GetAsync("service", service))
            .GetProperty("spec")
            .GetProperty("selector")
            .GetRawText();
        if (servicesPublished == NodePorts)
            throw new InvalidOperationException(
                $"only {NodePorts} Services can be exposed outside the container; increase {nameof(NodePorts)}"
            );
        var port = FirstNodePort + servicesPublished++;
        await Kubectl.ApplyAsync(
            string.Create(
                CultureInfo.InvariantCulture,
                $$"""
                {
                  "apiVersion": "v1",
                  "kind": "Service",
                  "metadata": {"name": "{{service}}-outside", "namespace": "default"},
                  "spec": {
                    "type": "NodePort",
                    "selector": {{selector}},
                    "ports": [{"name": "client", "port": 2379, "targetPort": "client", "nodePort": {{port}}}]
                  }
                }
                """
            )
        );
        return $"http://{container!.Hostname}:{container.GetMappedPublicPort(port)}";
    }

    public async ValueTask DisposeAsync()
    {
        if (loader is not null)
            await loader.DisposeAsync();
        if (container is not null)
            await container.DisposeAsync();
        Directory.Delete(directory, recursive: true);
    }

    K3sBuilder CreateBuilder()
    {
        // Specify the complete command, so that the result is the same whether the container builder extends its
        // default command or replaces it.
        string[] command =
        [
            "server",
            "--disable=traefik,metrics-server",
            $"--service-node-port-range={FirstNodePort}-{FirstNodePort + NodePorts - 1}",
        ];
        var builder = new K3sBuilder(Image).WithCreateParameterModifier(parameters => parameters.Cmd = command);
        for (var port = FirstNodePort; port < FirstNodePort + NodePorts; port++)
            builder = builder.WithPortBinding(port, assignRandomHostPort: true);
        return dockerEndpoint is null ? builder : builder.WithDockerEndpoint(dockerEndpoint);
    }

    async Task ImportAsync(string archive, CancellationToken cancellationToken)
    {
        var containerPath = $"/tmp/{Path.GetFileName(archive)}";
        await container!.CopyAsync(new FileInfo(archive), "/tmp/", ct: cancellationToken);
        var import = await container.ExecAsync(
            ["ctr", "--namespace", "k8s.io", "images", "import", containerPath],
            cancellationToken
        );
        await container.ExecAsync(["rm", "-f", containerPath], cancellationToken);
        if (import.ExitCode != 0)
            throw new InvalidOperationException($"ctr images import {containerPath}: {import.Stdout}{import.Stderr}");
    }
}
