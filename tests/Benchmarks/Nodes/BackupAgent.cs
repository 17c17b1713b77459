using System.Text.Json.Nodes;

namespace Benchmarks;

/// <summary>Runs <c>store agent</c> with its default settings next to the first member.</summary>
sealed class BackupAgent : IAsyncDisposable
{
    readonly MemberProcess process;

    public BackupAgent(LoopbackCluster cluster)
    {
        var (directory, port) = (Path.Combine(cluster.DirectoryPath, "agent"), Ports.Allocate());
        Location = Directory.CreateDirectory($"{directory}/backups").FullName;
        string[] flags =
        [
            "agent",
            $"--endpoints={cluster[0].ClientUrl}",
            $"--location={Location}",
            $"--scratch-dir={Directory.CreateDirectory($"{directory}/scratch").FullName}",
            $"--listen-metrics-urls=http://127.0.0.1:{port}",
            .. cluster.Certificates?.EtcdctlFlags ?? [],
        ];
        process = new(Product.Store, "agent", directory, port, 0, flags) { Program = cluster[0].Program };
        process.Start();
    }

    public string Location { get; }

    /// <exception cref="IOException">The agent has exited.</exception>
    public void RequireRunning()
    {
        if (!process.IsRunning)
            throw new IOException($"The agent exited: {process.LogTail()}");
    }

    /// <summary>Waits until the agent has stored a full backup and read it back.</summary>
    /// <exception cref="IOException">The backup failed.</exception>
    public async Task WaitForFullBackupAsync(CancellationToken stop)
    {
        await process.WaitUntilListeningAsync(stop);
        using var http = new HttpClient { BaseAddress = new(process.ClientUrl) };
        for (; ; await Task.Delay(TimeSpan.FromSeconds(1), stop))
        {
            var status = JsonNode.Parse(await http.GetStringAsync("/status", stop))!;
            if (status["lastFailure"] is { } failure)
                throw new IOException($"The backup failed: {failure["message"]}");
            if (status["lastFull"] is not null)
                return;
        }
    }

    public ValueTask DisposeAsync() => process.DisposeAsync();
}
