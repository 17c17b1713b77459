using Microsoft.Win32.SafeHandles;
using Store.Protocol;
using Store.Raft;
using Store.Raft.Log;
using Store.State.Engine;
using Store.State.Membership;
using Store.Storage.Engine;
using Store.Storage.Files;
using Store.Storage.Snapshots;
using Store.Storage.Wal;

namespace Store.Storage.Data;

/// <summary>Identifies the cluster and the member that a data directory belongs to.</summary>
public readonly record struct DataOwner(ulong ClusterId, NodeId Member)
{
    public override string ToString() => $"member {Member} of cluster {ClusterId:x}";

    internal WalIdentity ToWalIdentity() => new(ClusterId, Member.Value);
}

/// <summary>The opened WAL and state engine.</summary>
/// <param name="Content">The content of the WAL when it was opened.</param>
/// <param name="Installed">The snapshot that the state came from, for use by <see cref="BootRule"/>.</param>
public sealed record OpenedStorage(
    WriteAheadLog Log,
    WalContent Content,
    RocksEngine Engine,
    InstalledSnapshot? Installed
);

/// <summary>
/// A member's data directory, which this process locks exclusively.
/// <code>
///   DATA-DIR/            mode 0700; other entries, such as saved snapshots, are ignored
///     member/            as in etcd, other entries are ignored too
///       lock             locked with flock for the lifetime of the process
///       identity         cluster ID, member ID and format version; written once, at initialization
///       peers            copy of the identity, and the other members (see PeersFile)
///       restoring        present while a restore, migration or salvage writes the state
///       snap             a regular file that prevents etcd from starting (see FenceEtcd)
///       wal/             Raft log
///         quarantine/    corrupt log, kept until the member has been rebuilt
///       quarantine/      corrupt state, kept until the member has been rebuilt
///       reserve/         reserved disk space (see DiskReserve)
///       state/           engine directories (see StateDirectories)
/// </code>
/// A member starts in this order:
/// 1. <see cref="Open"/> locks the directory. It fails if the directory is already locked, is not a StoreCluster data
///    directory or uses a newer format.
/// 2. <see cref="OpenStorage"/> opens the WAL and the engine, and <see cref="StateMachine.Open"/> loads the state.
/// 3. If <see cref="Identity"/> is <c>null</c>, the caller writes the initial configuration to the WAL, starting after
///    index 0, and calls <see cref="Initialize"/>.
/// 4. <see cref="BootRule.Decide"/> compares the WAL with the state, and the caller persists any repair that it
///    returns.
/// </summary>
public sealed class DataDirectory : IDisposable
{
    const string EtcdSnapshots = "snap";

    readonly SafeFileHandle lockHandle;
    readonly MemberPaths paths;
    readonly IdentityFiles identityFiles;
    readonly List<string> notices = [];
    StateDirectories? directories;

    DataDirectory(string path, string? walDirectory, SafeFileHandle lockHandle)
    {
        Path = path;
        paths = PathsOf(path, walDirectory is null ? null : System.IO.Path.GetFullPath(walDirectory));
        identityFiles = new IdentityFiles(paths);
        this.lockHandle = lockHandle;
    }

    public string Path { get; }

    /// <summary>
    /// The disk reserve of the data directory, followed by the reserve of the WAL if it is on another file system.
    /// </summary>
    public IReadOnlyList<DiskReserve> Reserves { get; private set; } = [];

    public DeletionHold Hold { get; } = new();

    /// <summary>
    /// The owner of the directory, or <c>null</c> for a new directory until <see cref="Initialize"/> is called.
    /// </summary>
    public DataOwner? Identity => identityFiles.Owner;

    /// <summary>The saved peers, or <c>null</c> if the file is missing or corrupt.</summary>
    public PeersFile? Peers => identityFiles.Peers;

    public Quarantine Quarantine => new(paths, Identity, Reserves[^1]);

    /// <summary>
    /// One-line warnings for the administrator about problems that do not prevent the member from starting.
    /// </summary>
    public IReadOnlyList<string> Notices => notices;

    internal static string MemberDirectoryOf(string path) => System.IO.Path.Combine(path, "member");

    /// <inheritdoc cref="IdentityFiles.ReadOwner"/>
    internal static DataOwner? ReadIdentity(string path, string? walDirectory = null) =>
        IdentityFiles.ReadOwner(PathsOf(path, walDirectory));

    static MemberPaths PathsOf(string path, string? walDirectory) => new(MemberDirectoryOf(path), walDirectory);

    /// <summary>Creates the directory if needed, locks it and reads its owner.</summary>
    /// <param name="walDirectory">A separate WAL directory, or <c>null</c> to use member/wal.</param>
    /// <exception cref="StorageException">The directory cannot be used. The message is a single line.</exception>
    public static DataDirectory Open(string path, string? walDirectory = null)
    {
        path = System.IO.Path.GetFullPath(path);
        Disk.CreateDirectory(path);
        RequireStoreLayout(path);
        Disk.CreateDirectory(MemberDirectoryOf(path));
        var directory = new DataDirectory(path, walDirectory, AcquireLock(path, MemberDirectoryOf(path)));
        try
        {
            directory.OpenReserves();
            directory.FenceEtcd();
            directory.Inspect();
            return directory;
        }
        catch
        {
            directory.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Records the identity of a new member, which also marks the member's WAL as valid. Called once, after the initial
    /// configuration has been written to the WAL.
    /// </summary>
    /// <exception cref="StorageException">The directory contains an unfinished restore.</exception>
    public void Initialize(DataOwner identity)
    {
        if (Disk.Exists(paths.RestoreMarker))
            throw new StorageException(
                ExitCode.DataIncompatible,
                $"{Path}: the data is incomplete, because the restore, migration or salvage that wrote it was"
                    + " interrupted; repeat it with an empty directory"
            );
        identityFiles.Initialize(identity);
    }

    /// <summary>Keeps a member from taking partly restored data for a new directory.</summary>
    internal void BeginRestore() => Disk.WriteAtomically(paths.RestoreMarker, ReadOnlyMemory<byte>.Empty);

    internal void EndRestore() =>
        Disk.Try(paths.RestoreMarker, "cannot be removed", () => File.Delete(paths.RestoreMarker));

    /// <summary>Saves the member list unless the saved list is the same or newer.</summary>
    /// <param name="applied">
    /// The applied index of the state from which the members were read, or zero if they come from flags.
    /// </param>
    public void SavePeers(LogIndex applied, IEnumerable<ClusterMember> members) =>
        identityFiles.SavePeers(applied, members);

    internal static bool ContainsEtcdData(string path) =>
        Directory.Exists(System.IO.Path.Combine(MemberDirectoryOf(path), EtcdSnapshots));

    /// <summary>
    /// Prevents etcd from using the directory, for example after an installer has reverted to its default image. etcd
    /// creates its snapshot directory before it reads or writes any data, and exits if a file has that name.
    /// </summary>
    void FenceEtcd()
    {
        var file = System.IO.Path.Combine(paths.Member, EtcdSnapshots);
        if (Disk.Exists(file))
            return;
        const string explanation =
            "This data directory belongs to StoreCluster. Do not delete this file: it prevents etcd from starting"
            + " here.\n";
        Disk.Try(file, "cannot be written", () => File.WriteAllText(file, explanation));
        Disk.SyncDirectory(paths.Member);
    }

    internal static void RequireStoreLayout(string path)
    {
        var member = MemberDirectoryOf(path);
        if (File.Exists(member))
            throw new StorageException(
                ExitCode.DataIncompatible,
                $"{member}: this file blocks the data directory during a migration; finish it with `store kubeadm"
                    + $" migrate` or undo it with `store kubeadm rollback`"
            );
        if (ContainsEtcdData(path))
            throw new StorageException(
                ExitCode.DataIncompatible,
                $"{path}: this is an etcd data directory; start etcd on it and run `store kubeadm migrate` or `store"
                    + $" migrate` (a member imports only the output of `etcdutl snapshot restore` that etcd has not"
                    + $" used)"
            );
    }

    /// <summary>
    /// Returns whether a running member is using the directory. The check takes a shared lock only briefly, so that it
    /// does not prevent a member from starting.
    /// </summary>
    internal static bool IsLocked(string path)
    {
        var file = System.IO.Path.Combine(MemberDirectoryOf(path), "lock");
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

    /// <summary>Locks the file "lock" in a subdirectory of the data directory <paramref name="path"/>.</summary>
    internal static SafeFileHandle AcquireLock(string path, string subdirectory)
    {
        var file = System.IO.Path.Combine(subdirectory, "lock");
        try
        {
            // FileShare.None takes an exclusive flock, which the kernel releases when the process exits for any reason.
            return File.OpenHandle(file, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (UnauthorizedAccessException e)
        {
            throw new StorageException(
                $"{path}: the data directory is not writable: {e.Message}; change the owner of its files to the user"
                    + $" that runs this member",
                e
            );
        }
        catch (IOException e) when (e.HResult == LibC.WouldBlock)
        {
            throw new StorageException(
                ExitCode.DataLocked,
                $"{path}: the data directory is in use by another process; stop that process or specify a different"
                    + $" --data-dir",
                e
            );
        }
        catch (IOException e)
        {
            throw new StorageException($"{path}: the data directory is not writable: {e.Message}", e);
        }
    }

    void OpenReserves()
    {
        Reserves = Volume.ForPath(paths.Wal).IsSameAs(Volume.ForPath(paths.Member))
            ? [new(paths.Member)]
            : [new(paths.Member), new(paths.Wal)];
        foreach (var reserve in Reserves)
            reserve.EnsureFreeSpace(DiskReserve.StartupBytes);
    }

    void Inspect()
    {
        var mode = File.GetUnixFileMode(Path);
        if ((mode & ~Disk.OwnerOnly) != UnixFileMode.None)
            notices.Add(
                $"{Path}: the directory is accessible to other users (mode {Convert.ToString((int)mode, 8)}); mode 0700"
                    + $" is recommended"
            );
        identityFiles.Load();
    }

    /// <summary>
    /// Opens the WAL and the state, completes an interrupted snapshot installation, and removes unused directories.
    /// </summary>
    /// <param name="readMetadata">
    /// Reads the snapshot metadata of a state. If it is provided, <see cref="BootRule"/> checks the log against the
    /// state before any state file is modified.
    /// </param>
    /// <exception cref="StorageException">The data belongs to another member, is corrupt or is incomplete.</exception>
    public OpenedStorage OpenStorage(
        DataOwner identity,
        WalOptions walOptions,
        RocksOptions rocksOptions,
        Func<IKeyValueEngine, SnapshotMetadata>? readMetadata = null
    )
    {
        RequireSameOwner(identity);
        walOptions = walOptions with { Identity = identity.ToWalIdentity(), Reserve = Reserves[^1], Hold = Hold };
        var (log, content) = WriteAheadLog.Open(paths.Wal, walOptions);
        try
        {
            if (
                Identity is null
                && (content.Entries.Count > 0 || content.HardState != default || content.Start.Index != LogIndex.Zero)
            )
                throw new StorageException(
                    ExitCode.DataCorrupt,
                    $"{identityFiles.IdentityPath}: the file is missing, although the member has run before"
                );
            directories = StateDirectories.Open(paths.State);
            if (directories.FindComplete(content.Start.Index, content.Start.Term) is { } received)
                directories.Activate(received, new(content.Start.Index, content.Start.Term));
            if (readMetadata is not null && StoredState.ReadPoint(directories.Current, readMetadata) is var state)
                BootRule.Decide(content, state.Index, state.Term, state.Config, directories.Installed);
            directories.RemoveUnused();
            if (identityFiles.RestoreIdentityFile())
                notices.Add(
                    $"{identityFiles.IdentityPath}: the file was missing or corrupt and has been restored from a"
                        + $" redundant copy"
                );
            if (content.Notice is { } notice)
                notices.Add(notice);
            if (WalFiles.ContainsEtcdFiles(paths.Wal))
                notices.Add(
                    $"{paths.Wal}: the directory also contains etcd WAL files, which are ignored; remove them if you"
                        + $" do not plan to roll back to etcd"
                );
            var engine = RocksEngine.Open(
                directories.Current,
                rocksOptions with
                {
                    Reserve = Reserves[0],
                    Hold = Hold,
                }
            );
            return new(log, content, engine, directories.Installed);
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    void RequireSameOwner(DataOwner identity)
    {
        if (Identity is not { } owner)
            return;
        if (owner != identity)
            throw new StorageException(
                ExitCode.DataIncompatible,
                $"{Path}: the data belongs to {owner}, but this is {identity}; specify this member's data directory or"
                    + $" an empty one"
            );
        if (MemberPaths.ContainsLog(paths.Wal))
            return;
        if (Peers?.WalDirectory is { } recorded && MemberPaths.ContainsLog(recorded))
            throw new StorageException(
                ExitCode.InvalidConfiguration,
                $"{paths.Wal}: no WAL found; the WAL is in {recorded}, so start the member with --wal-dir {recorded}"
            );
        throw MemberPaths.ContainsLog(paths.DefaultWal)
            ? new StorageException(
                ExitCode.InvalidConfiguration,
                $"{paths.Wal}: no WAL found; the WAL is in {paths.DefaultWal}, so remove --wal-dir or move the"
                    + $" WAL: mkdir -p {paths.Wal} && mv {paths.DefaultWal}/*.wal {paths.Wal}/"
            )
            : new StorageException(
                ExitCode.DataCorrupt,
                $"{paths.Wal}: the WAL is missing, although the member has run before (check --wal-dir)"
            );
    }

    /// <summary>
    /// Rewrites the metadata files whose content on disk differs from the values in memory, and returns a description
    /// of each problem. Used while the member is running.
    /// </summary>
    public IEnumerable<string> RepairMetadataFiles(ScrubReader reader)
    {
        string?[] problems =
        [
            identityFiles.RepairIdentity(reader),
            identityFiles.RepairPeers(reader),
            directories!.RepairPointer(reader),
        ];
        return problems.OfType<string>();
    }

    /// <summary>
    /// The store that sends, receives and installs state snapshots. It is available after <see cref="OpenStorage"/>.
    /// </summary>
    public SnapshotStore Snapshots =>
        new(directories ?? throw new InvalidOperationException("the storage is not open"), Reserves[0], Hold);

    public void Dispose() => lockHandle.Dispose();
}
