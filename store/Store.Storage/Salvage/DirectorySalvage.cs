using System.Text;
using Store.Protocol;
using Store.Raft;
using Store.State;

namespace Store.Storage;

/// <summary>
/// Recovers what is intact in a data directory, and writes it to a new one. The original is only opened for reading.
/// Working files are in the new directory until this object is disposed.
/// </summary>
public sealed class DirectorySalvage : IDisposable
{
    /// <summary>The report that `store salvage` leaves in the new data directory.</summary>
    public const string ReportName = "salvage-report.json";

    readonly List<FileDamage> damage = [];
    readonly string scratch;
    readonly bool outputExisted;
    RocksEngine? engine;
    bool isFinished;

    DirectorySalvage(string source, string output)
    {
        (Source, Output) = (source, output);
        outputExisted = SnapshotRestore.RequireEmpty(output, "output-dir");
        scratch = Path.Combine(output, "salvage.tmp");
    }

    public string Source { get; }

    public string Output { get; }

    /// <summary>The original member, or null if no file names it anymore.</summary>
    public DataOwner? Identity { get; private set; }

    public IReadOnlyList<FileDamage> Damage => damage;

    public StateSalvage State { get; private set; } = null!;

    /// <param name="walDirectory">Null for the default location.</param>
    /// <param name="output">Must be empty or not exist.</param>
    /// <param name="quarantine">Reads the log or the state that an unfinished rebuild has moved aside.</param>
    /// <exception cref="StorageException">The directories are unsuitable, or nothing can be recovered.</exception>
    public static DirectorySalvage Read(string source, string? walDirectory, string output, bool quarantine = false)
    {
        (source, output) = (Path.GetFullPath(source), Path.GetFullPath(output));
        var wal = Path.GetFullPath(walDirectory ?? Path.Combine(source, "member", "wal"));
        RequireSalvageable(source, wal, output);
        var salvage = new DirectorySalvage(source, output);
        try
        {
            salvage.Recover(wal, quarantine);
            return salvage;
        }
        catch
        {
            salvage.Dispose();
            throw;
        }
    }

    /// <summary>Writes the recovered state as a member of a new cluster, as a snapshot restore would.</summary>
    /// <inheritdoc cref="SnapshotRestore.Run"/>
    public RestoredState WriteMember(DataOwner identity, PersistRequest first, RestoreOptions options)
    {
        using var pinned = State.View.Pin();
        using var draft = StagedDataDirectory.Make(
            name => State.Read(pinned, name),
            Output,
            null,
            identity,
            first,
            options
        );
        draft.Finish();
        isFinished = true;
        return draft.Restored;
    }

    /// <summary>Removes the working files, and the new directory if it was not finished.</summary>
    public void Dispose()
    {
        engine?.Dispose();
        if (Directory.Exists(scratch))
            StateDirectories.Remove(scratch);
        if (!isFinished)
            SnapshotRestore.Remove(Output, keepFolder: outputExisted);
    }

    static void RequireSalvageable(string source, string wal, string output)
    {
        if (!Disk.Exists(Path.Combine(source, "member")))
            throw new StorageException($"{source}: this is not a data directory; it has no subdirectory 'member'");
        if (File.Exists(Path.Combine(source, "member", "snap", "db")))
            DataDirectory.RequireOurs(source);
        if (DataDirectory.IsLocked(source))
            throw new StorageException(ExitCode.DataLocked, $"{source}: a member is using it; stop the member first");
        // Each of these may be a symbolic link to another volume.
        string[] originals = [source, wal, Path.Combine(source, "member"), Path.Combine(source, "member", "state")];
        if (originals.Any(original => IsWithin(Resolve(output), Resolve(original))))
            throw new StorageException($"{output}: --output-dir must be outside the original, which is never changed");
    }

    static bool IsWithin(string path, string directory) =>
        (path + "/").StartsWith(Path.TrimEndingDirectorySeparator(directory) + "/", StringComparison.Ordinal);

    /// <summary>Follows the symbolic links in the part of an absolute path that exists.</summary>
    static string Resolve(string path)
    {
        var resolved = new byte[LibC.PathBytesMax];
        if (LibC.RealPath(path, resolved) != 0)
            return Encoding.UTF8.GetString(resolved, 0, Array.IndexOf(resolved, (byte)0));
        return Path.GetDirectoryName(path) is { } parent ? Path.Join(Resolve(parent), Path.GetFileName(path)) : path;
    }

    void Recover(string walDirectory, bool quarantine)
    {
        string Choose(string current, string parent)
        {
            var quarantined = Path.Combine(parent, DataDirectory.QuarantineName);
            if (!Directory.Exists(quarantined))
                return current;
            if (!quarantine)
                damage.Add(new(quarantined, "an unfinished rebuild moved data here; also try with --quarantine"));
            return quarantine ? quarantined : current;
        }
        var wal = new WalSalvage(damage);
        var log = wal.Read(Choose(walDirectory, walDirectory));
        var member = Path.Combine(Source, "member");
        Identity = ReadSmallFile(Path.Combine(member, "identity"), () => DataDirectory.ReadIdentityFile(member))
            ?? (wal.Identity is { } owner ? new(owner.ClusterId, new(owner.MemberId)) : null);
        var tables = new SalvagedTables(
            EngineIn(Choose(Path.Combine(member, "state"), member), log),
            Path.Combine(scratch, "manifest"),
            damage
        );
        Disk.CreateFolder(scratch);
        engine = RocksEngine.Open(Path.Combine(scratch, "state"), new());
        State = new(tables, log, engine);
        if (State.Index == LogIndex.Zero && State.View.KeyCount == 0)
            throw new StorageException(
                ExitCode.DataCorrupt,
                $"{Source}: neither the log nor the state contains anything intact; restore a backup"
                    + string.Concat(
                        damage.Select(each => $"; {Path.GetRelativePath(Source, each.Path)}: {each.Problem}").Take(5)
                    )
            );
    }

    /// <summary>
    /// The engine directory that was in use, or a completely received snapshot that was about to replace it. Any other
    /// directory is obsolete or incomplete.
    /// </summary>
    string EngineIn(string state, SalvagedLog log)
    {
        var engines = Directory.Exists(state)
            ? Directory.GetDirectories(state, "engine-*").Order(StringComparer.Ordinal).ToList()
            : [];
        var current = ReadSmallFile(Path.Combine(state, "current"), () => StateDirectories.Read(state))?.Current;
        var logStart = log.Entries is [var first, ..] ? first.Index - 1 : log.Last;
        return engines.FindLast(each =>
            each == current || (ReceivedAt(each) is { } index && (current is null || index <= logStart))
        )
            ?? engines.FirstOrDefault()
            ?? state;
    }

    static LogIndex? ReceivedAt(string engine) =>
        Disk.UnlessCorrupt(() => SnapshotManifest.Read(engine))?.Metadata.Index;

    T? ReadSmallFile<T>(string path, Func<T?> read)
    {
        try
        {
            if (!Disk.Exists(path))
                damage.Add(new(path, "the file is missing"));
            return read();
        }
        catch (StorageException e) when (e.ExitCode is ExitCode.DataCorrupt or ExitCode.IOError)
        {
            damage.Add(new(path, "the file is corrupt"));
            return default;
        }
    }
}
