using Microsoft.Win32.SafeHandles;
using Store.Protocol;
using Store.Raft;
using Store.State;

namespace Store.Storage;

/// <summary>Whose data it is.</summary>
public readonly record struct DataOwner(ulong ClusterId, NodeId Member)
{
    public override string ToString() => $"member {Member} of cluster {ClusterId:x}";
}

/// <summary>Log and state, open.</summary>
/// <param name="Content">What the log held.</param>
/// <param name="Installed">The snapshot that the state came from, for <see cref="BootRule"/>.</param>
public sealed record OpenedStorage(
    WriteAheadLog Log,
    WalContent Content,
    RocksEngine Engine,
    InstalledSnapshot? Installed
);

/// <summary>
/// A member's folder, held by this process alone.
/// <code>
/// DATA-DIR/                 mode 0700
///   member/
///     lock                  held (flock) as long as the process lives
///     identity              cluster, member, format version; written once, when the member has begun
///     peers                 a copy of the identity and the other members, see <see cref="PeersFile"/>
///     wal/                  the Raft log
///       quarantine/         a corrupt log, until the member has been rebuilt
///     quarantine/           a corrupt state/, likewise
///     reserve/              see <see cref="DiskReserve"/>
///     state/                the engine's folders, see <see cref="StateDirectories"/>
/// </code>
/// A start:
/// <code>
/// using var data = DataDirectory.Open(path);                     // refuses what is locked, foreign, newer
/// var storage = data.OpenStorage(identity, walOptions, rocksOptions);
/// var state = StateMachine.Open(storage.Engine, ...);
/// if (data.Identity is null) { storage.Log.Persist(the initial config, as a start after 0); data.Begin(identity); }
/// var boot = BootRule.Decide(storage.Content, state.Applied, state.AppliedTerm, state.Config, storage.Installed);
/// if (boot.Repair is { } repair) storage.Log.Persist([repair]);
/// </code>
/// </summary>
public sealed partial class DataDirectory : IDisposable
{
    const ulong Format = 1;
    static readonly string[] MemberFiles =
    [
        "lock",
        "identity",
        "identity.tmp",
        "peers",
        "peers.tmp",
        "wal",
        "state",
        DiskReserve.Name,
        QuarantineName,
    ];

    readonly SafeFileHandle heldLock;
    readonly List<string> notices = [];
    StateDirectories? folders;

    DataDirectory(string path, string? walFolder, SafeFileHandle heldLock)
    {
        Path = path;
        WalFolder = walFolder is null ? DefaultWalFolder : System.IO.Path.GetFullPath(walFolder);
        this.heldLock = heldLock;
    }

    public string Path { get; }

    /// <summary>The reserve of the data directory, then that of the log if it is on another file system.</summary>
    public IReadOnlyList<DiskReserve> Reserves { get; private set; } = [];

    /// <summary>Null until the member has begun (<see cref="Begin"/>): a fresh directory.</summary>
    public DataOwner? Identity { get; private set; }

    /// <summary>What the operator should know but does not keep the member from starting; one line each.</summary>
    public IReadOnlyList<string> Notices => notices;

    string Member => MemberOf(Path);

    string IdentityFile => System.IO.Path.Combine(Member, "identity");

    string WalFolder { get; }

    string DefaultWalFolder => System.IO.Path.Combine(Member, "wal");

    string StateFolder => System.IO.Path.Combine(Member, "state");

    static string MemberOf(string path) => System.IO.Path.Combine(path, "member");

    /// <summary>Creates the folder if needed, takes the lock and reads who it belongs to. Throws
    /// <see cref="StorageException"/> with one clear line.</summary>
    /// <param name="walFolder">Where the log is, on a disk of its own; null: in member/wal.</param>
    public static DataDirectory Open(string path, string? walFolder = null)
    {
        path = System.IO.Path.GetFullPath(path);
        Disk.CreateFolder(path);
        RequireOurs(path);
        Disk.CreateFolder(MemberOf(path));
        var directory = new DataDirectory(path, walFolder, TakeLock(path));
        try
        {
            directory.OpenReserves();
            directory.Inspect();
            return directory;
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    internal static void RequireOurs(string path)
    {
        var member = MemberOf(path);
        if (File.Exists(System.IO.Path.Combine(member, "snap", "db")))
            throw new StorageException(
                ExitCode.DataIncompatible,
                $"{path}: this is a data directory of etcd; give another --data-dir, and move the data with a snapshot"
            );
        if (!Directory.Exists(member))
            return;
        var foreign = Directory
            .EnumerateFileSystemEntries(member)
            .FirstOrDefault(entry => !MemberFiles.Contains(System.IO.Path.GetFileName(entry)));
        if (foreign is not null)
            throw new StorageException(
                ExitCode.DataIncompatible,
                $"{foreign}: this does not belong into a data directory; move it away, or give another --data-dir"
            );
    }

    /// <summary>
    /// Whether a member runs on the directory. It is not kept from starting: a shared lock is held for a moment.
    /// </summary>
    internal static bool IsLocked(string path)
    {
        var file = System.IO.Path.Combine(MemberOf(path), "lock");
        if (!File.Exists(file))
            return false;
        try
        {
            using var held = File.OpenHandle(file, FileMode.Open, FileAccess.Read, FileShare.Read);
            return false;
        }
        catch (IOException)
        {
            return true;
        }
    }

    static SafeFileHandle TakeLock(string path)
    {
        var file = System.IO.Path.Combine(MemberOf(path), "lock");
        try
        {
            // FileShare.None takes an exclusive flock, which ends with the process, however it ends.
            return File.OpenHandle(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new StorageException(
                $"{path}: the data directory cannot be written: {e.Message}; give its files to the user that"
                    + " runs this member",
                e
            );
        }
        catch (IOException e) when (e.HResult == LibC.WouldBlock)
        {
            throw new StorageException(
                ExitCode.DataLocked,
                $"{path}: another process uses this data directory; stop it, or give another --data-dir",
                e
            );
        }
        catch (IOException e)
        {
            throw new StorageException($"{path}: the data directory cannot be written: {e.Message}", e);
        }
    }

    void OpenReserves()
    {
        Reserves = Volume.Of(WalFolder).IsSameAs(Volume.Of(Member)) ? [new(Member)] : [new(Member), new(WalFolder)];
        foreach (var reserve in Reserves)
            reserve.MakeRoom(DiskReserve.StartupBytes);
    }

    void Inspect()
    {
        var mode = File.GetUnixFileMode(Path);
        if ((mode & ~Disk.OwnerOnly) != UnixFileMode.None)
            notices.Add(
                $"{Path}: others than the owner have access (mode {Convert.ToString((int)mode, 8)}); 0700 is"
                    + " recommended"
            );
        foreach (var entry in Directory.EnumerateFileSystemEntries(Path))
        {
            if (
                System.IO.Path.GetFileName(entry)
                is not ("member" or "lost+found" or "debug.sock" or "fixtures" or DirectorySalvage.ReportName)
            )
                notices.Add($"{entry}: this does not belong into a data directory");
        }
        Identity = ReadIdentity(Path, WalFolder);
        Peers = PeersFile.TryRead(Member);
    }

    /// <summary>
    /// Opens log and state, finishes an install that a crash interrupted and removes what nobody needs. Throws when
    /// they belong to somebody else, cannot be trusted, or are not all there.
    /// </summary>
    /// <param name="describe">Reads what a state stands for. If given, log and state are checked against each other
    /// (<see cref="BootRule"/>) before any file of the state is changed.</param>
    public OpenedStorage OpenStorage(
        DataOwner identity,
        WalOptions walOptions,
        RocksOptions rocksOptions,
        Func<IKeyValueEngine, SnapshotMetadata>? describe = null
    )
    {
        RequireSame(identity);
        var (log, content) = WriteAheadLog.Open(
            WalFolder,
            walOptions with
            {
                Identity = new(identity.ClusterId, identity.Member.Value),
                Reserve = Reserves[^1],
            }
        );
        try
        {
            if (
                Identity is null
                && (content.Entries.Count > 0 || content.HardState != default || content.Start.Index != LogIndex.Zero)
            )
                throw new StorageException(
                    ExitCode.DataCorrupt,
                    $"{IdentityFile}: the file is missing, although the member has run before"
                );
            folders = StateDirectories.Open(StateFolder);
            if (folders.FindComplete(content.Start.Index, content.Start.Term) is { } received)
                folders.Use(received, new(content.Start.Index, content.Start.Term));
            if (describe is not null && ReadPoint(folders.Current, describe) is var state)
                BootRule.Decide(content, state.Index, state.Term, state.Config, folders.Installed);
            folders.RemoveUnused();
            RepairIdentity();
            if (content.Notice is { } notice)
                notices.Add(notice);
            if (WalFiles.HasEtcd(WalFolder))
                notices.Add(
                    $"{WalFolder}: files of etcd's log are here, too, and are left alone; remove them when you"
                        + " will not go back to etcd"
                );
            var engine = RocksEngine.Open(folders.Current, rocksOptions with { Reserve = Reserves[0] });
            return new(log, content, engine, folders.Installed);
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    void RequireSame(DataOwner identity)
    {
        if (Identity is not { } owner)
            return;
        if (owner != identity)
            throw new StorageException(
                ExitCode.DataIncompatible,
                $"{Path}: the data belongs to {owner}, this is {identity}; give the data directory of this"
                    + " member, or an empty one"
            );
        if (HoldsLog(WalFolder))
            return;
        if (Peers?.WalDirectory is { } recorded && HoldsLog(recorded))
            throw new StorageException(
                ExitCode.InvalidConfiguration,
                $"{WalFolder}: the log is not here but in {recorded}; start the member with --wal-dir {recorded}"
            );
        throw HoldsLog(DefaultWalFolder)
            ? new StorageException(
                ExitCode.InvalidConfiguration,
                $"{WalFolder}: the log is not here but in {DefaultWalFolder}; take --wal-dir away, or move the"
                    + $" log: mkdir -p {WalFolder} && mv {DefaultWalFolder}/*.wal {WalFolder}/"
            )
            : new StorageException(
                ExitCode.DataCorrupt,
                $"{WalFolder}: the log is missing, although the member has run before (check --wal-dir)"
            );
    }

    static bool HoldsLog(string folder) => Disk.Exists(folder) && Segment.List(folder).Count > 0;

    /// <summary>Rewrites the small files that differ on disk from what this process knows. Returns what was wrong with
    /// each. For a member that runs.</summary>
    public IEnumerable<string> RepairSmallFiles(ScrubReader reader)
    {
        string?[] problems =
        [
            ChecksummedText.Repair(IdentityFile, IdentityLines(Identity!.Value), reader),
            RepairPeers(reader),
            folders!.RepairPointer(reader),
        ];
        return problems.OfType<string>();
    }

    /// <summary>Sends, receives and installs snapshots of the state. After <see cref="OpenStorage"/>.</summary>
    public SnapshotStore Snapshots =>
        new(folders ?? throw new InvalidOperationException("the storage is not open"), Reserves[0]);

    public void Dispose() => heldLock.Dispose();
}
