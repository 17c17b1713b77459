using System.Text;
using Store.Protocol;
using Store.Raft;
using Store.Raft.Hosting;
using Store.State.EtcdFormat;
using Store.State.Salvage;
using Store.Storage.Data;
using Store.Storage.Engine;
using Store.Storage.Files;
using Store.Storage.Import;
using Store.Storage.Snapshots;

namespace Store.Storage.Salvage;

/// <summary>
/// Recovers the intact data from a data directory and writes it to a new directory. The original is opened read-only.
/// Temporary files are kept in the new directory until this object is disposed.
/// </summary>
public sealed class DirectorySalvage : IDisposable
{
    /// <summary>The name of the report that <c>store salvage</c> writes to the new data directory.</summary>
    public const string ReportName = "salvage-report.json";

    readonly List<FileDamage> damage = [];
    readonly string scratch;
    readonly bool outputExisted;
    RocksEngine? engine;
    bool isFinished;

    DirectorySalvage(string source, string output)
    {
        Source = source;
        Output = output;
        outputExisted = SnapshotRestore.RequireEmpty(output, "output-dir");
        scratch = Path.Combine(output, "salvage.tmp");
    }

    public string Source { get; }

    public string Output { get; }

    /// <summary>The identity of the original member, or <c>null</c> if no readable file contains it.</summary>
    public DataOwner? Identity { get; private set; }

    public IReadOnlyList<FileDamage> Damage => damage;

    public StateSalvage State { get; private set; } = null!;

    /// <summary>Reads a damaged data directory and recovers its state.</summary>
    /// <param name="walDirectory">The WAL directory, or <c>null</c> for the default location.</param>
    /// <param name="output">The new data directory, which must be empty or not exist.</param>
    /// <param name="quarantine">Whether to read the log or state that an unfinished rebuild has quarantined.</param>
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
        using var staged = StagedDataDirectory.Create(
            name => StateSalvage.Read(pinned, name),
            Output,
            null,
            identity,
            first,
            options
        );
        staged.Finish();
        isFinished = true;
        return staged.Restored;
    }

    /// <summary>Removes the temporary files, and also the new directory if it was not completed.</summary>
    public void Dispose()
    {
        engine?.Dispose();
        if (Directory.Exists(scratch))
            StateDirectories.Remove(scratch);
        if (!isFinished)
            SnapshotRestore.Remove(Output, keepDirectory: outputExisted);
    }

    static void RequireSalvageable(string source, string wal, string output)
    {
        if (!Disk.Exists(Path.Combine(source, "member")))
            throw new StorageException($"{source}: not a data directory (the 'member' subdirectory is missing)");
        if (DataDirectory.ContainsEtcdData(source))
            DataDirectory.RequireStoreLayout(source);
        if (DataDirectory.IsLocked(source))
            throw new StorageException(
                ExitCode.DataLocked,
                $"{source}: the data directory is in use by a running member; stop the member first"
            );
        // Any of these paths may be a symbolic link to another volume.
        string[] originals = [source, wal, Path.Combine(source, "member"), Path.Combine(source, "member", "state")];
        if (originals.Any(original => IsWithin(Resolve(output), Resolve(original))))
            throw new StorageException(
                $"{output}: --output-dir must be outside the original data directory, which salvage never modifies"
            );
    }

    static bool IsWithin(string path, string directory) =>
        (path + "/").StartsWith(Path.TrimEndingDirectorySeparator(directory) + "/", StringComparison.Ordinal);

    /// <summary>
    /// Resolves the symbolic links in an absolute path. Trailing components that do not exist are kept unchanged.
    /// </summary>
    static string Resolve(string path)
    {
        var resolved = new byte[LibC.MaxPathBytes];
        if (LibC.RealPath(path, resolved) != 0)
            return Encoding.UTF8.GetString(resolved, 0, Array.IndexOf(resolved, (byte)0));
        return Path.GetDirectoryName(path) is { } parent ? Path.Join(Resolve(parent), Path.GetFileName(path)) : path;
    }

    void Recover(string walDirectory, bool quarantine)
    {
        string Choose(string current, string parent)
        {
            var quarantined = Path.Combine(parent, Quarantine.DirectoryName);
            if (!Directory.Exists(quarantined))
                return current;
            if (!quarantine)
                damage.Add(
                    new(
                        quarantined,
                        "an unfinished rebuild quarantined data in this directory; to salvage that data, run the"
                            + " command again with --quarantine"
                    )
                );
            return quarantine ? quarantined : current;
        }
        var wal = new WalSalvage(damage);
        var log = wal.Read(Choose(walDirectory, walDirectory));
        var member = Path.Combine(Source, "member");
        Identity = ReadSmallFile(Path.Combine(member, "identity"), () => IdentityFiles.ReadIdentityFile(member))
            ?? (wal.Identity is { } owner ? new(owner.ClusterId, new(owner.MemberId)) : null);
        var original = FindEngineDirectory(Choose(Path.Combine(member, "state"), member), log);
        Disk.CreateDirectory(scratch);
        engine = RocksEngine.Open(Path.Combine(scratch, "state"), new RocksOptions());
        using (var copy = new DatabaseCopy(original, Path.Combine(scratch, "copy"), damage))
            State = new StateSalvage(copy.Open(log), log, engine);
        if (State.Index == LogIndex.Zero && State.View.KeyCount == 0)
            throw new StorageException(
                ExitCode.DataCorrupt,
                $"{Source}: no intact data was found in the WAL or the database; restore from a backup"
                    + string.Concat(
                        damage.Select(each => $"; {Path.GetRelativePath(Source, each.Path)}: {each.Problem}").Take(5)
                    )
            );
    }

    /// <summary>
    /// Returns the engine directory that was in use, or a fully received snapshot that was about to replace it. All
    /// other engine directories are obsolete or incomplete.
    /// </summary>
    string FindEngineDirectory(string state, SalvagedLog log)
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
        Disk.ReadOrDefaultIfCorrupt(() => SnapshotManifest.Read(engine))?.Metadata.Index;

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
