using System.Diagnostics;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// One control plane host. Commands are bash command lines that run as root in /root, with kubeadm, kubectl and etcdctl
/// configured. The host has its own /etc, /usr/local, /var/lib, /var/log, /run and /root, and shares all other files.
/// </summary>
sealed class KubeadmHost(int number)
{
    static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);

    public int Number => number;

    public string Name => $"cp{number}";

    public string Address => $"10.99.0.1{number}";

    /// <summary>Runs a command to completion and returns its result, even if it fails.</summary>
    public Task<ShellResult> TryAsync(string line, string? input = null) =>
        Shell.RunAsync(KubeadmHosts.Script, On(line), null, Limit, input, TestContext.Current.CancellationToken);

    /// <summary>Runs commands that must all succeed, and returns their trimmed standard output.</summary>
    public async Task<string> RunAsync(string line, string? input = null) =>
        (await TryAsync($"set -eo pipefail; {line}", input)).Succeeded().Output.Trim();

    /// <summary>Repeats a command until it succeeds, and returns its trimmed standard output.</summary>
    public async Task<string> UntilAsync(string line)
    {
        ShellResult? result = null;
        await Kubectl.UntilAsync(
            async () =>
                (result = await TryAsync($"set -eo pipefail; {line}")).ExitCode == 0 ? null : $"{line}: {result}",
            Limit
        );
        return result!.Output.Trim();
    }

    /// <summary>Starts a long-running command. Its standard error is merged into its output.</summary>
    public HostProcess Start(string line) =>
        new(
            Shell.Start(
                new ProcessStartInfo(KubeadmHosts.Script, On($"exec 2>&1; {line}"))
                {
                    RedirectStandardInput = true,
                    RedirectStandardOutput = true,
                }
            )
        );

    public Task LoadAsync(EtcdImage image) => KubeadmHosts.RunAsync("load", $"{number}", image.Archive);

    /// <summary>Creates the cluster on the given image, or on etcd 3.5 if the image is <c>null</c>.</summary>
    public async Task InitAsync(EtcdImage? image = null)
    {
        if (image is not null)
        {
            await LoadAsync(image);
            var local = $"{{imageRepository: {EtcdImage.Repository}, imageTag: {image.Tag}}}";
            await RunAsync($"sed -i 's|^etcd: .*|etcd: {{local: {local}}}|' init.yaml");
        }
        await RunAsync("kubeadm init --config init.yaml --upload-certs");
        // `kubeadm join` finds etcd through this mirror pod. If the API server rejects the pod because it has not
        // created the priority classes yet, the kubelet retries only after the join has timed out.
        await UntilAsync($"kubectl -n kube-system get pod etcd-{Name}");
    }

    /// <summary>
    /// Joins the control plane of the first host. The image in kubeadm's configuration must be loaded.
    /// </summary>
    public Task JoinAsync() => RunAsync("kubeadm join --config join.yaml");

    /// <summary>Runs <c>kubeadm reset</c>. Afterward, the host can initialize or join a cluster again.</summary>
    public Task ResetAsync() =>
        // The hosts have no systemd, so kubeadm cannot stop the kubelet.
        RunAsync(
            "touch /run/no-kubelet; kill $(pidof kubelet); while pidof kubelet; do sleep 0.1; done;"
                + " kubeadm reset --force; rm /run/no-kubelet"
        );

    /// <summary>Returns the last lines that the kubelet and each container logged.</summary>
    public async Task<string> LogsAsync()
    {
        var line = "tail -n 25 /var/log/kubelet.log /var/log/pods/*/*/*.log | cut -c 1-400";
        return (await Shell.RunAsync(KubeadmHosts.Script, On(line), null, Limit)).Output;
    }

    string[] On(string line) => ["on", $"{number}", line];
}
