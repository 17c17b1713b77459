namespace EndToEnd.Tests;

/// <summary>Runs <c>store agent</c> for one member, with that member's executable.</summary>
sealed class BackupAgent : IAsyncDisposable
{
    readonly MemberProcess process;

    public BackupAgent(MemberProcess member, string location, params string[] flags)
    {
        Location = Directory.CreateDirectory(location).FullName;
        var directory = Path.Combine(member.DirectoryPath, "agent");
        var port = Ports.Allocate();
        string[] arguments =
        [
            "agent",
            $"--endpoints={member.ClientUrl}",
            $"--location={Location}",
            $"--scratch-dir={directory}/scratch",
            $"--listen-metrics-urls=http://127.0.0.1:{port}",
            .. flags,
        ];
        process = new(Product.Store, "agent", directory, port, peerPort: 0, arguments) { Program = member.Program };
        process.Start();
    }

    public string Location { get; }

    /// <summary>Waits until a backup has been taken at a revision. The name of its manifest starts with it.</summary>
    public Task WaitForAsync(long revision) =>
        Wait.UntilAsync(() =>
            Directory.EnumerateFiles(Location, $"{revision:D19}-*.json", SearchOption.AllDirectories).Any()
        );

    public ValueTask DisposeAsync() => process.DisposeAsync();
}
