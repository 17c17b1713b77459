using Xunit;

namespace Store.Backup.Tests;

/// <summary>Runs <c>store snapshot restore</c> to restore a single-member cluster from a backup location.</summary>
static class RestoreCommand
{
    public static Task<ShellResult> RunAsync(string location, LoopbackCluster cluster, params string[] flags) =>
        Shell.RunAsync(
            Binaries.Store,
            [
                "snapshot",
                "restore",
                "--location",
                location,
                "--data-dir",
                cluster[0].DataDirectory,
                "--name",
                cluster[0].Name,
                "--initial-cluster",
                cluster.InitialCluster,
                "--initial-cluster-token",
                cluster.Token,
                "--initial-advertise-peer-urls",
                cluster[0].PeerUrl,
                .. flags,
            ],
            null,
            TimeSpan.FromSeconds(60),
            cancellationToken: TestContext.Current.CancellationToken
        );
}
