using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Tests <c>make demo</c> without a reachable Kubernetes cluster. The demo runs three members on loopback, kills and
/// restarts one of them, and leaves nothing behind after cleanup.
/// </summary>
public sealed class LoopbackDemoTests
{
    const string DirectoryPath = "out/demo-loopback";

    [Fact]
    public async Task The_demo_without_Kubernetes_runs_three_members_and_survives_the_loss_of_one()
    {
        var stop = TestContext.Current.CancellationToken;
        // The demo uses six consecutive ports, which must be outside the range of the other tests.
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["DEMO_MODE"] = "loopback",
            ["DEMO_PORT"] = "24390",
            // Use a separate directory, because the Kubernetes demo may run at the same time.
            ["DEMO_DIR"] = DirectoryPath,
            // The demo must ignore etcd variables in the user's environment.
            ["ETCDCTL_ENDPOINTS"] = "http://127.0.0.1:1",
            ["ETCD_NAME"] = "mine",
        };
        try
        {
            var demo = await RunAsync("demo");
            Assert.True(demo.ExitCode == 0, demo.ToString());
            Assert.Contains("hello from StoreCluster", demo.Output, StringComparison.Ordinal);
            Assert.Contains("still here", demo.Output, StringComparison.Ordinal);
            Assert.Contains("etcd_server_has_leader 1", demo.Output, StringComparison.Ordinal);
            Assert.Contains("Left running", demo.Output, StringComparison.Ordinal);
        }
        finally
        {
            var down = await RunAsync("demo-down");
            Assert.True(down.ExitCode == 0, down.ToString());
            Assert.False(Directory.Exists(Path.Combine(Repository.Root, DirectoryPath)));
        }

        Task<ShellResult> RunAsync(string target) =>
            Shell.RunAsync("make", [target], environment, TimeSpan.FromMinutes(4), cancellationToken: stop);
    }

    /// <summary>The script checks each result that it prints, and fails if the result is not as described.</summary>
    [Fact]
    public async Task The_tenant_demo_passes_its_checks_and_leaves_nothing_behind()
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["DEMO_PORT"] = "24400",
            ["DEMO_DIR"] = DirectoryPath,
        };
        var demo = await Shell.RunAsync(
            "make",
            ["demo-tenants"],
            environment,
            TimeSpan.FromMinutes(4),
            cancellationToken: TestContext.Current.CancellationToken
        );
        Assert.Contains("Deleted tenant blog", demo.Succeeded().Output, StringComparison.Ordinal);
        Assert.False(Directory.Exists(Path.Combine(Repository.Root, DirectoryPath + "-tenants")));
    }

    /// <summary>
    /// In a Kubernetes cluster where the demo was not installed, a StoreCluster with the same name as the sample
    /// belongs to the user and must not be deleted.
    /// </summary>
    [Theory]
    [InlineData(null, false)]
    [InlineData("kind-other https://127.0.0.1:1", false)]
    [InlineData("kind-here https://127.0.0.1:1", true)]
    public async Task Cleanup_affects_only_the_Kubernetes_cluster_where_the_demo_was_installed(
        string? markerContent,
        bool cleared
    )
    {
        var stop = TestContext.Current.CancellationToken;
        const string demo = "out/demo-cleared";
        var marker = Path.Combine(Repository.Root, $"{demo}.kubernetes");
        if (markerContent is not null)
            await File.WriteAllTextAsync(marker, markerContent, stop);
        var programs = Directory.CreateTempSubdirectory("kubectl-");
        // This fake kubectl prints its context and server for every command. When the demo script lists StoreClusters,
        // it interprets that output as a StoreCluster that belongs to the user.
        const string script = """
            printf '#!/bin/sh\necho kind-here https://127.0.0.1:1\n' | tee "$0/kubectl" >"$0/helm"
            chmod +x "$0/kubectl" "$0/helm"
            PATH=$0:$PATH
            marker=$DEMO_DIR.kubernetes
            has() { type -P "$1" >/dev/null; }
            . .ci/demo-kubernetes
            obstacle
            make demo-down
            """;
        var down = await Shell.RunAsync(
            "bash",
            ["-ec", script, programs.FullName],
            new Dictionary<string, string>(StringComparer.Ordinal)
            {
                ["DEMO_DIR"] = demo,
                ["KUBECONFIG"] = "/dev/null",
            },
            TimeSpan.FromMinutes(1),
            cancellationToken: stop
        );
        programs.Delete(recursive: true);
        File.Delete(marker);
        Assert.Equal(cleared, down.Succeeded().Output.Contains("The operator stays", StringComparison.Ordinal));
        Assert.Equal(!cleared, down.Output.Contains("the demo would replace it", StringComparison.Ordinal));
    }
}
