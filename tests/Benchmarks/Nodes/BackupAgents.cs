using System.Text.Json.Nodes;

namespace Benchmarks;

/// <summary>
/// Runs <c>store agent</c> with its default settings next to each member. The agents decide which of them is active.
/// </summary>
sealed class BackupAgents : IAsyncDisposable
{
    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    readonly List<MemberProcess> agents;

    public BackupAgents(LoopbackCluster cluster, params string[] flags)
    {
        Location = Directory.CreateDirectory(LocationOf(cluster)).FullName;
        agents =
        [
            .. from member in cluster.Members
            where member.IsRunning
            select new BackupAgent(member, Location, [.. cluster.Certificates?.EtcdctlFlags ?? [], .. flags]).Process,
        ];
    }

    public string Location { get; }

    public static string LocationOf(LoopbackCluster cluster) => Path.Combine(cluster.DirectoryPath, "backups");

    /// <exception cref="IOException">An agent has exited.</exception>
    public void RequireRunning()
    {
        if (agents.Find(agent => !agent.IsRunning) is { } exited)
            throw new IOException($"An agent exited: {exited.LogTail()}");
    }

    /// <summary>Waits until an agent has stored a full backup.</summary>
    /// <exception cref="IOException">The backup failed.</exception>
    public Task WaitForFullBackupAsync(CancellationToken stop) =>
        WaitForAsync(status => status["lastFull"] is not null, stop);

    /// <summary>Waits until an agent has also restored the first full backup as a test.</summary>
    /// <exception cref="IOException">The backup failed.</exception>
    public Task WaitForVerificationAsync(CancellationToken stop) =>
        WaitForAsync(status => status["lastVerification"] is not null, stop);

    /// <summary>Returns the first agent whose status meets a condition.</summary>
    /// <exception cref="IOException">The backup failed.</exception>
    public async Task<MemberProcess> WaitForAsync(Func<JsonNode, bool> condition, CancellationToken stop)
    {
        await Task.WhenAll(agents.Select(agent => agent.WaitUntilListeningAsync(stop)));
        using var http = new HttpClient();
        for (var turn = 0; ; await Task.Delay(Interval, stop))
        {
            var agent = agents[turn++ % agents.Count];
            if (condition(await StatusAsync(http, agent, stop)))
                return agent;
        }
    }

    /// <exception cref="IOException">A backup has failed.</exception>
    public static async Task<JsonNode> StatusAsync(HttpClient http, MemberProcess agent, CancellationToken stop)
    {
        var status = JsonNode.Parse(await http.GetStringAsync($"{agent.ClientUrl}/status", stop))!;
        return status["lastFailure"] is { } failure
            ? throw new IOException($"The backup failed: {failure["message"]}")
            : status;
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var agent in agents)
            await agent.DisposeAsync();
        agents.Clear();
    }
}
