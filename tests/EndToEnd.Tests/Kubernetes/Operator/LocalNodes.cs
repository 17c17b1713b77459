using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Kills and restarts the nodes of a Kubernetes cluster whose processes run on the test host. Killing a node also kills
/// all of its pods.
/// </summary>
static class LocalNodes
{
    public static readonly string[] Names = ["node-1", "node-2", "node-3"];

    /// <summary>The state directory of the scripts that started the cluster (KUBE_RUN).</summary>
    public static string RunDirectory => Environment.GetEnvironmentVariable("KUBE_RUN") ?? "/nowhere";

    public static void Require() =>
        Assert.SkipUnless(
            File.Exists(PidFileOf(Names[^1])),
            "requires a three-node cluster whose processes this test may kill; set KUBE_RUN"
        );

    public static async Task KillAsync(string node)
    {
        var process = await File.ReadAllTextAsync(PidFileOf(node), TestContext.Current.CancellationToken);
        (await Shell.RunAsync("kill", ["-KILL", process.Trim()], null, TimeSpan.FromSeconds(10))).Succeeded();
    }

    public static async Task RestartAllAsync()
    {
        var up = Path.Combine(Binaries.KubeScripts!, "up");
        (await Shell.RunAsync(up, ["--nodes", "3"], null, TimeSpan.FromMinutes(5))).Succeeded();
    }

    static string PidFileOf(string node) => Path.Combine(RunDirectory, "pids", $"{node}.pid");
}
