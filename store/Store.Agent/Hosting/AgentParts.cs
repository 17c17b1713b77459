namespace Store.Agent;

/// <summary>What an agent is made of.</summary>
sealed class AgentParts : IDisposable
{
    static readonly TimeSpan KeyInterval = TimeSpan.FromSeconds(5);

    readonly IBackupTarget target;
    readonly string? keyFile;
    readonly BackupKey? key;
    readonly TimeProvider time;

    public AgentParts(AgentOptions options, string version, TimeProvider time)
    {
        this.time = time;
        keyFile = options.EncryptionKeyFile;
        key = keyFile is null ? null : BackupKey.ReadForWriting(keyFile);
        target = options.Location.Open();
        Member = new(options.Member);
        Catalogue = new(target, key);
        Reader = new(target, key);
        Scratch = new(options.ScratchFolder, options.ScratchBytesMost);
        var writer = new BackupWriter(target, Catalogue, key, Scratch);
        Taker = new(Member, writer, Scratch, options.FullRateLimit, time);
        Merge = new(Catalogue, Reader, writer, Scratch, version);
        // It sees what anybody sees who restores: a catalogue of its own.
        Drill = new(new(target, key), Reader, Scratch, time);
        DrillRecord = new(target, key);
    }

    public string Location => target.Location;

    public MemberClient Member { get; }

    public BackupCatalogue Catalogue { get; }

    public BackupReader Reader { get; }

    public ScratchSpace Scratch { get; }

    public BackupTaker Taker { get; }

    public DeltaMerge Merge { get; }

    public Drill Drill { get; }

    public DrillRecord DrillRecord { get; }

    /// <summary>
    /// Forgets old keys in time, and ends when the key file holds something else, or when it is told to.
    /// </summary>
    public async Task UntilKeyIsReplacedAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested && key?.WasReplacedIn(keyFile!) is not true)
        {
            key?.DataKeys.Forget();
            await Task.Delay(KeyInterval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        Member.Dispose();
        target.Dispose();
    }
}
