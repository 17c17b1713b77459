namespace Testing;

/// <summary>Runs <c>store agent</c> for one member, with that member's executable.</summary>
public sealed class BackupAgent : IAsyncDisposable
{
    /// <param name="location">The directory for the backups, or <c>null</c> for one next to the member's data.</param>
    /// <param name="flags">Additional flags. Like any later flag, they can override the endpoint.</param>
    public BackupAgent(MemberProcess member, string? location, params IEnumerable<string> flags)
    {
        var directory = Path.Combine(member.DirectoryPath, "agent");
        Location = Directory.CreateDirectory(location ?? $"{directory}/backups").FullName;
        ScratchDirectory = Directory.CreateDirectory($"{directory}/scratch").FullName;
        var port = Ports.Allocate();
        string[] arguments =
        [
            "agent",
            $"--endpoints={member.ClientUrl}",
            $"--location={Location}",
            $"--scratch-dir={ScratchDirectory}",
            $"--listen-metrics-urls=http://127.0.0.1:{port}",
            .. flags,
            .. UnencryptedUnlessChosen(flags),
        ];
        Process = new(Product.Store, "agent", directory, port, peerPort: 0, arguments) { Program = member.Program };
        Process.Start();
    }

    /// <summary>The agent's process. Its client URL serves the status and the metrics.</summary>
    public MemberProcess Process { get; }

    public string Location { get; }

    public string ScratchDirectory { get; }

    /// <summary>Returns the flag that a new location needs, unless the flags already mention encryption.</summary>
    /// <remarks>An agent of version 0.1.0 does not know that flag, so give it a key.</remarks>
    public static string[] UnencryptedUnlessChosen(IEnumerable<string> flags) =>
        flags.Any(flag => flag.Split('=')[0] is "--encryption-key-file" or "--unencrypted") ? [] : ["--unencrypted"];

    /// <summary>Waits until the backups have reached a revision.</summary>
    public Task WaitUntilBackedUpAsync(long revision) =>
        Wait.ForAsync(
            () => Process.MetricAsync("store_backup_recoverable_revision{}"),
            backedUp => backedUp >= revision,
            isTransient: _ => Process.IsRunning
        );

    public ValueTask DisposeAsync() => Process.DisposeAsync();
}
