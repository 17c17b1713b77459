using Store.Agent.Backups;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Members;
using Store.Agent.Monitoring;
using Store.Agent.Restore;
using Store.Agent.Scratch;
using Store.Agent.Targets;
using Store.Agent.Verification;

namespace Store.Agent.Loops;

/// <summary>
/// The clients and components that the agent's loops share. They are recreated when the key file changes.
/// </summary>
sealed class AgentServices : IDisposable
{
    static readonly TimeSpan KeyInterval = TimeSpan.FromSeconds(5);

    readonly IBackupTarget target;
    readonly string? keyFile;
    readonly BackupKey? key;
    readonly TimeProvider time;

    public AgentServices(AgentOptions options, string version, TimeProvider time)
    {
        this.time = time;
        keyFile = options.EncryptionKeyFile;
        key = keyFile is null ? null : BackupKey.ReadForWriting(keyFile);
        target = options.Location.Open();
        Member = new(options.Member);
        Catalog = new(target, key);
        Reader = new(target, key);
        Scratch = new(options.ScratchFolder, options.ScratchBytesMax);
        var writer = new BackupWriter(target, Catalog, key, Scratch);
        Taker = new(Member, writer, Scratch, options.FullRateLimit, time);
        Merge = new(Catalog, Reader, writer, Scratch, version);
        // It sees what anybody sees who restores: a catalog of its own.
        RestoreVerifier = new(new(target, key), Reader, Scratch, time);
        VerificationStore = new(target, key);
    }

    public string Location => target.Location;

    public MemberClient Member { get; }

    public BackupCatalog Catalog { get; }

    public BackupReader Reader { get; }

    public ScratchSpace Scratch { get; }

    public BackupCreator Taker { get; }

    public BackupMerger Merge { get; }

    public RestoreVerifier RestoreVerifier { get; }

    public VerificationStore VerificationStore { get; }

    /// <summary>
    /// Forgets old keys in time, and ends when the key file holds something else, or when it is told to.
    /// </summary>
    public async Task WatchKeyFileAsync(CancellationToken stopping)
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
