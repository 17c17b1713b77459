using System.Diagnostics;
using K3sCluster;

// Runs a command while a K3s cluster exists, and returns its exit code. To the command, the cluster is like any other
// that KUBECONFIG and LOAD_IMAGE describe, so several test processes can share it.
if (args is [])
{
    await Console.Error.WriteLineAsync("usage: K3sCluster COMMAND [ARGUMENT...]");
    return 2;
}

await using var k3s = new K3sKubernetes();
try
{
    await k3s.StartAsync();
}
catch (Exception failure)
{
    await Console.Error.WriteLineAsync(
        $"cannot start K3s: {failure.Message}\nIt requires root and a local Docker daemon that can run"
            + $" {K3sKubernetes.Image} as a privileged container."
    );
    return 1;
}

using var command = Process.Start(
    new ProcessStartInfo(args[0], args[1..])
    {
        Environment = { ["KUBECONFIG"] = k3s.KubeConfig, ["LOAD_IMAGE"] = k3s.LoadImage },
    }
)!;
await command.WaitForExitAsync();
return command.ExitCode;
