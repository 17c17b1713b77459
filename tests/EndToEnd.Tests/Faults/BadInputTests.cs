using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Verifies that a problem with the command line, a port or the disk produces a one-line, actionable error and a
/// nonzero exit code, without data loss.
/// </summary>
public sealed class BadInputTests
{
    [Fact]
    public async Task An_unknown_flag_is_reported_with_the_closest_valid_flag()
    {
        var result = await RunAsync("--data-dirr", "/nowhere");
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains("data-dirr", result.Error, StringComparison.Ordinal);
        Assert.Contains(
            "--data-dir",
            result.Error.Replace("data-dirr", "", StringComparison.Ordinal),
            StringComparison.Ordinal
        );
        Assert.True(Lines(result.Error).Length <= 2, result.Error);
    }

    [Fact]
    public async Task An_invalid_flag_value_is_reported_with_the_flag_name()
    {
        var result = await RunAsync("--heartbeat-interval", "soon");
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains("heartbeat-interval", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_port_that_is_in_use_is_reported()
    {
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            1,
            TestContext.Current.CancellationToken
        );
        var result = await RunSecondMemberAsync(
            cluster,
            clientPort: cluster[0].ClientPort,
            dataDirectory: Path.Combine(cluster.DirectoryPath, "other")
        );
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains($"{cluster[0].ClientPort}", result.Error + result.Output, StringComparison.Ordinal);
        await cluster[0].WaitUntilReadyAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task A_data_directory_in_use_is_rejected_and_its_owner_keeps_running()
    {
        await using var cluster = await LoopbackCluster.StartAsync(
            Product.Store,
            1,
            TestContext.Current.CancellationToken
        );
        var result = await RunSecondMemberAsync(
            cluster,
            clientPort: Ports.Allocate(),
            dataDirectory: cluster[0].DataDirectory
        );
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(cluster[0].DataDirectory, result.Error + result.Output, StringComparison.Ordinal);
        await cluster[0].WaitUntilReadyAsync(TestContext.Current.CancellationToken);
    }

    [Fact]
    public async Task An_unwritable_data_directory_is_reported()
    {
        var file = Path.GetTempFileName();
        var result = await RunAsync("--name", "m", "--data-dir", Path.Combine(file, "data"));
        File.Delete(file);
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(file, result.Error + result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_member_exits_cleanly_on_SIGTERM_and_restarts_with_its_data()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        Assert.Equal(0, (await Etcdctl.RunAsync("3.5", cluster.Endpoints, ["put", "kept", "1"])).ExitCode);
        Assert.Equal(0, await cluster[0].StopAsync());
        cluster[0].Start();
        await cluster[0].WaitUntilReadyAsync(cancellationToken);
        Assert.Equal("kept\n1\n", (await Etcdctl.RunAsync("3.5", cluster.Endpoints, ["get", "kept"])).Output);
    }

    [Fact]
    [Soak(Shard.Faults)]
    public async Task A_killed_leader_is_replaced_and_writes_continue()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, cancellationToken);
        var leader = await cluster.LeaderAsync(cancellationToken);
        leader.Kill();
        var others = string.Join(',', cluster.Members.Where(m => m != leader).Select(m => m.Endpoint));
        await cluster.LeaderAsync(cancellationToken);
        var result = await Etcdctl.RunAsync("3.5", others, ["put", "after", "1"]);
        Assert.True(result.ExitCode == 0, result.ToString());
    }

    [Fact]
    [Soak(Shard.Faults)]
    public async Task A_member_with_data_from_another_cluster_logs_an_ID_mismatch_and_the_others_keep_serving()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        await using (var otherCluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken))
        {
            await otherCluster[0].StopAsync();
            Directory.Move(otherCluster[0].DataDirectory, cluster[2].DataDirectory);
        }
        foreach (var member in cluster.Members)
            member.Start();
        await cluster[0].WaitUntilReadyAsync(cancellationToken);
        await cluster[1].WaitUntilReadyAsync(cancellationToken);
        await cluster[2].WaitForLogAsync("cluster ID mismatch", within: TimeSpan.FromSeconds(20));
        Assert.Equal(0, (await Etcdctl.RunAsync("3.5", cluster[0].Endpoint, ["put", "a", "1"])).ExitCode);
    }

    static string[] Lines(string text) => text.Trim().Split('\n');

    /// <summary>
    /// Runs an additional store process as a single-member cluster while the given cluster is running.
    /// </summary>
    static Task<ShellResult> RunSecondMemberAsync(LoopbackCluster cluster, int clientPort, string dataDirectory)
    {
        var peer = $"http://127.0.0.1:{Ports.Allocate()}";
        return RunAsync(
            "--name",
            cluster[0].Name,
            "--data-dir",
            dataDirectory,
            "--listen-client-urls",
            $"http://127.0.0.1:{clientPort}",
            "--advertise-client-urls",
            $"http://127.0.0.1:{clientPort}",
            "--listen-peer-urls",
            peer,
            "--initial-advertise-peer-urls",
            peer,
            "--initial-cluster",
            $"{cluster[0].Name}={peer}"
        );
    }

    static Task<ShellResult> RunAsync(params string[] arguments) =>
        Shell.RunAsync(Binaries.Store, arguments, null, TimeSpan.FromSeconds(20));
}
