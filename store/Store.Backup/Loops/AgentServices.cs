using System.Security.Cryptography;
using Store.Backup.Backups;
using Store.Backup.Catalog;
using Store.Backup.Encryption;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Monitoring;
using Store.Backup.Restore;
using Store.Backup.Scratch;
using Store.Backup.Targets;
using Store.Backup.Verification;

namespace Store.Backup.Loops;

/// <summary>
/// The clients and components that the agent's loops share. They are recreated when the key file changes.
/// </summary>
sealed class AgentServices : IDisposable
{
    static readonly TimeSpan KeyPollInterval = TimeSpan.FromSeconds(5);

    readonly string? keyFile;
    readonly TimeProvider time;

    /// <summary>Creates the services, which own the target and the member.</summary>
    /// <param name="scratch">The scratch space, if it is shared with the services of another location.</param>
    public AgentServices(
        AgentOptions options,
        BackupKey? key,
        IBackupTarget location,
        IMember member,
        string version,
        TimeProvider time,
        ScratchSpace? scratch = null
    )
    {
        (this.time, keyFile, Key, Member) = (time, options.EncryptionKeyFile, key, member);
        Encryption = new(location, hasKey: key is not null, options.AllowsUnencrypted);
        var target = Encryption;
        Catalog = new(target, key);
        Reader = new(target, key) { DamageCatalog = Catalog };
        Lineages = new(Member);
        PlaintextRetention = new(target, Lineages.QueryAsync);
        Scratch = scratch ?? new(options.ScratchDirectory, options.MaxScratchBytes);
        var writer = new BackupWriter(target, Catalog, key);
        Creator = new(Member, writer, options.FullRateLimit, options.ClusterName, NewId, time);
        Merger = new(Reader, writer, Scratch, version);
        // Verification uses a separate catalog, so that it sees the same backups as a real restore would.
        RestoreVerifier = new(new(target, key), Reader, Scratch, time) { LineageIn = Lineages.In };
        VerificationStore = new(target, key) { IsForeign = Lineages.IsForeign };
    }

    /// <summary>Reads the key file, and connects to the configured location and member.</summary>
    public static AgentServices Open(AgentOptions options, ScratchSpace scratch, string version, TimeProvider time)
    {
        var key = options.EncryptionKeyFile is { } file ? BackupKey.ReadForWriting(file) : null;
        return new(options, key, options.Location.Open(), new LocalMember(options.Member), version, time, scratch)
        {
            Prioritize = backup => LowPriority.RunAsync(backup, time),
        };
    }

    /// <summary>Runs an incremental backup at the scheduling priority that it needs.</summary>
    public Func<Func<Task<IncrementalResult>>, Task<IncrementalResult>> Prioritize { get; init; } = backup => backup();

    /// <summary>Returns the random part of an ID.</summary>
    public Func<uint> Random { get; init; } = () => BitConverter.ToUInt32(RandomNumberGenerator.GetBytes(sizeof(uint)));

    public string Location => Encryption.Location;

    public BackupKey? Key { get; }

    public string? KeyId => Key?.Id;

    public EncryptionGuard Encryption { get; }

    public PlaintextRetention PlaintextRetention { get; }

    public IMember Member { get; }

    public LineageTracker Lineages { get; }

    public BackupCatalog Catalog { get; }

    public BackupReader Reader { get; }

    public ScratchSpace Scratch { get; }

    public BackupCreator Creator { get; }

    public BackupMerger Merger { get; }

    public RestoreVerifier RestoreVerifier { get; }

    public VerificationStore VerificationStore { get; }

    /// <summary>Returns a new <see cref="Manifest.Id"/>.</summary>
    public string NewId() => BackupName.NewId(time.GetUtcNow(), Random());

    /// <summary>
    /// Evicts expired data keys periodically, and returns when the key file changes or the agent stops.
    /// </summary>
    public async Task WatchKeyFileAsync(CancellationToken stopping)
    {
        while (!stopping.IsCancellationRequested && Key?.HasFileChanged(keyFile!) is not true)
        {
            Key?.DataKeys.EvictExpired();
            await Task.Delay(KeyPollInterval, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    public void Dispose()
    {
        Member.Dispose();
        Encryption.Dispose();
    }
}
