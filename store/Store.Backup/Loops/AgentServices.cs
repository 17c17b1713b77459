using Store.Backup.Backups;
using Store.Backup.Catalog;
using Store.Backup.Encryption;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Monitoring;
using Store.Backup.Restore;
using Store.Backup.Scratch;
using Store.Backup.Verification;

namespace Store.Backup.Loops;

/// <summary>
/// The clients and components that the agent's loops share. They are recreated when the key file changes.
/// </summary>
sealed class AgentServices : IDisposable
{
    static readonly TimeSpan KeyPollInterval = TimeSpan.FromSeconds(5);

    readonly string? keyFile;
    readonly BackupKey? key;
    readonly TimeProvider time;

    public AgentServices(AgentOptions options, string version, TimeProvider time)
    {
        this.time = time;
        keyFile = options.EncryptionKeyFile;
        key = keyFile is null ? null : BackupKey.ReadForWriting(keyFile);
        Encryption = new(options.Location.Open(), hasKey: key is not null, options.AllowsUnencrypted);
        var target = Encryption;
        Member = new(options.Member);
        Catalog = new(target, key);
        Reader = new(target, key) { DamageCatalog = Catalog };
        Lineages = new(Member);
        PlaintextRetention = new(target, Lineages.QueryAsync);
        Scratch = new(options.ScratchDirectory, options.MaxScratchBytes);
        var writer = new BackupWriter(target, Catalog, key, Scratch);
        Creator = new(Member, writer, Scratch, options.FullRateLimit, options.ClusterName, time);
        Merger = new(Catalog, Reader, writer, Scratch, version);
        // Verification uses a separate catalog, so that it sees the same backups as a real restore would.
        RestoreVerifier = new(new(target, key), Reader, Scratch, time) { LineageIn = Lineages.In };
        VerificationStore = new(target, key) { IsForeign = Lineages.IsForeign };
    }

    public string Location => Encryption.Location;

    public string? KeyId => key?.Id;

    public EncryptionGuard Encryption { get; }

    public PlaintextRetention PlaintextRetention { get; }

    public LocalMember Member { get; }

    public LineageTracker Lineages { get; }

    public BackupCatalog Catalog { get; }

    public BackupReader Reader { get; }

    public ScratchSpace Scratch { get; }

    public BackupCreator Creator { get; }

    public BackupMerger Merger { get; }

    public RestoreVerifier RestoreVerifier { get; }

    public VerificationStore VerificationStore { get; }

    /// <summary>
    /// Evicts expired data keys periodically, and returns when the key file changes or the agent stops.
    /// </summary>
    public async Task WatchKeyFileAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested && key?.HasFileChanged(keyFile!) is not true)
        {
            key?.DataKeys.EvictExpired();
            await Task.Delay(KeyPollInterval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        Member.Dispose();
        Encryption.Dispose();
    }
}
