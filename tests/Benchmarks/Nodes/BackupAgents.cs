using System.Text.Json.Nodes;

namespace Benchmarks;

/// <summary>
/// Runs <c>store agent</c> with its default settings next to each member. The agents decide which of them is active.
/// </summary>
sealed class BackupAgents : IAsyncDisposable
{
    readonly List<MemberProcess> agents;

    public BackupAgents(LoopbackCluster cluster)
    {
        Location = Directory.CreateDirectory(Path.Combine(cluster.DirectoryPath, "backups")).FullName;
        agents =
        [
            .. from member in cluster.Members
            where member.IsRunning
            select new BackupAgent(member, Location, cluster.Certificates?.EtcdctlFlags ?? []).Process,
        ];
    }

    public string Location { get; }

    /// <exception cref="IOException">An agent has exited.</exception>
    public void RequireRunning()
    {
        if (agents.Find(agent => !agent.IsRunning) is { } exited)
            throw new IOException($"An agent exited: {exited.LogTail()}");
    }

    /// <summary>Waits until an agent has stored a full backup and read it back.</summary>
    /// <exception cref="IOException">The backup failed.</exception>
    public Task WaitForFullBackupAsync(CancellationToken stop) => WaitForAsync("lastFull", stop);

    /// <summary>Waits until an agent has also restored the first full backup as a test.</summary>
    /// <exception cref="IOException">The backup failed.</exception>
    public Task WaitForVerificationAsync(CancellationToken stop) => WaitForAsync("lastVerification", stop);

    public async ValueTask DisposeAsync()
    {
        foreach (var agent in agents)
            await agent.DisposeAsync();
    }

    async Task WaitForAsync(string statusField, CancellationToken stop)
    {
        await Task.WhenAll(agents.Select(agent => agent.WaitUntilListeningAsync(stop)));
        using var http = new HttpClient();
        for (var turn = 0; ; await Task.Delay(TimeSpan.FromSeconds(1), stop))
        {
            var url = $"{agents[turn++ % agents.Count].ClientUrl}/status";
            var status = JsonNode.Parse(await http.GetStringAsync(url, stop))!;
            if (status["lastFailure"] is { } failure)
                throw new IOException($"The backup failed: {failure["message"]}");
            if (status[statusField] is not null)
                return;
        }
    }
}
