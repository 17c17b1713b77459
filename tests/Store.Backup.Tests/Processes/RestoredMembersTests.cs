using Google.Protobuf;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Verifies that three restored members either bootstrap one cluster or report why they cannot.</summary>
[Tier2]
public sealed class RestoredMembersTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("agent-members-");

    string Location => Path.Combine(directory.FullName, "backups");

    [Fact]
    [Soak(Shard.Backups)]
    public async Task Members_restored_without_the_cluster_flags_do_not_start_as_separate_clusters()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await BackUpAsync(cancellationToken);
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        await AssertStartFailsAsync(cluster[0], "default=http://localhost:2380", cancellationToken);
        // The member's name and peer URL are not sufficient without --initial-cluster.
        await AssertStartFailsAsync(
            cluster[1],
            $"{cluster[1].Name}={cluster[1].PeerUrl}",
            cancellationToken,
            $"--name={cluster[1].Name}",
            $"--initial-advertise-peer-urls={cluster[1].PeerUrl}"
        );
    }

    /// <summary>
    /// The member has not applied any entries, so the cluster membership is recorded only in its Raft log.
    /// </summary>
    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_new_member_that_was_stopped_before_its_peers_started_can_restart()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        cluster[0].Start();
        await cluster[0].WaitForLogAsync("is starting a new election");
        cluster[0].Kill();
        foreach (var member in cluster.Members)
            member.Start();
        await cluster.WaitUntilReadyAsync(cancellationToken);
    }

    /// <summary>
    /// The test passes all of a member's flags to the restore, which ignores those that it does not need.
    /// </summary>
    [Fact]
    public async Task Members_restored_with_their_startup_flags_bootstrap_one_cluster()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await BackUpAsync(cancellationToken);
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        var suggestedFlags = "";
        foreach (var member in cluster.Members)
        {
            var output = (
                await RestoreAsync(
                    member,
                    [.. FlagsOf(cluster, member), .. suggestedFlags.Split(' ', StringSplitOptions.RemoveEmptyEntries)]
                )
            )
                .Succeeded()
                .Output;
            const string Suggestion = "restore the other members with ";
            Assert.Contains(Suggestion + "--at 2 --backup-set ", output, StringComparison.Ordinal);
            suggestedFlags = output[(output.IndexOf(Suggestion, StringComparison.Ordinal) + Suggestion.Length)..]
                .Trim();
        }
        foreach (var member in cluster.Members)
            member.Start();
        await cluster.WaitUntilReadyAsync(cancellationToken);
        await new KV.KVClient(cluster[0].Channel).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("later"), Value = ByteString.CopyFromUtf8("1") },
            cancellationToken: cancellationToken
        );
        Assert.Equal(
            2,
            (
                await new KV.KVClient(cluster[1].Channel).RangeAsync(
                    new() { Key = ByteString.CopyFromUtf8("a"), RangeEnd = ByteString.CopyFromUtf8("z") },
                    cancellationToken: cancellationToken
                )
            ).Count
        );
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_restore_from_the_parent_directory_reports_the_correct_location()
    {
        await BackUpAsync(TestContext.Current.CancellationToken);
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);
        Assert.Contains(
            $"exist at {Location};",
            (await RestoreAsync(cluster[0], "--location", directory.FullName)).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task An_agent_reports_its_role_and_the_endpoint_of_an_unreachable_member()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        Directory.CreateDirectory(Location);
        var unusedUrl = $"http://127.0.0.1:{Ports.Allocate()}";
        await using var disconnected = new AgentUnderTest(
            unusedUrl,
            Location,
            Path.Combine(directory.FullName, "scratch")
        );
        var status = await disconnected.WaitAsync(
            "a failure is reported",
            status => status.TryGetProperty("lastFailure", out _),
            cancellationToken
        );
        var message = status.GetProperty("lastFailure").GetProperty("message").GetString();
        Assert.Contains($"{unusedUrl}/ (Connection refused)", message, StringComparison.Ordinal);
        Assert.Contains("--endpoints", message, StringComparison.Ordinal);

        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 3, cancellationToken);
        List<AgentUnderTest> agents =
        [
            .. cluster.Members.Select(member => new AgentUnderTest(
                member.ClientUrl,
                Location,
                Path.Combine(directory.FullName, $"scratch-{member.Name}")
            )),
        ];
        try
        {
            // The first role that an agent logs can predate the publication of the members' client URLs.
            await Wait.UntilAsync(() =>
                agents.Count(agent =>
                    agent.Log.Contains("\"role\":\"standby: the agent of member ", StringComparison.Ordinal)
                ) >= 2
            );
        }
        finally
        {
            foreach (var agent in agents)
                await agent.DisposeAsync();
        }
    }

    async Task AssertStartFailsAsync(
        MemberProcess member,
        string restoredMembership,
        CancellationToken cancellationToken,
        params string[] flags
    )
    {
        (await RestoreAsync(member, flags)).Succeeded();
        member.Start();
        await member.WaitForExitAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(1, member.ExitCode);
        var output = await File.ReadAllTextAsync(member.LogFile, cancellationToken);
        Assert.Contains($"restored for {restoredMembership}, but --initial-cluster", output, StringComparison.Ordinal);
        Assert.Contains("empty directory", output, StringComparison.Ordinal);
    }

    public void Dispose() => directory.Delete(recursive: true);

    static IEnumerable<string> FlagsOf(LoopbackCluster cluster, MemberProcess member) =>
        [
            $"--name={member.Name}",
            $"--initial-cluster={cluster.InitialCluster}",
            $"--initial-cluster-token={cluster.Token}",
            $"--initial-advertise-peer-urls={member.PeerUrl}",
            $"--listen-peer-urls={member.PeerUrl}",
            $"--listen-client-urls={member.ClientUrl}",
            "--advertise-client-urls",
            member.ClientUrl,
            "--strict-reconfig-check",
        ];

    /// <summary>Backs up a cluster that contains one key, at revision 2.</summary>
    async Task BackUpAsync(CancellationToken cancellationToken)
    {
        Directory.CreateDirectory(Location);
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        await new KV.KVClient(cluster[0].Channel).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("key"), Value = ByteString.CopyFromUtf8("1") },
            cancellationToken: cancellationToken
        );
        await using var agent = new AgentUnderTest(
            cluster[0].ClientUrl,
            Location,
            Path.Combine(directory.FullName, "scratch")
        );
        await agent.WaitForRevisionAsync(2, cancellationToken);
    }

    Task<ShellResult> RestoreAsync(MemberProcess member, params string[] flags) =>
        Shell.RunAsync(
            Binaries.Store,
            ["snapshot", "restore", $"--location={Location}", $"--data-dir={member.DataDirectory}", .. flags],
            null,
            TimeSpan.FromSeconds(60),
            cancellationToken: TestContext.Current.CancellationToken
        );
}
