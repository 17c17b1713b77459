using System.Buffers.Binary;
using Store.Raft.Hosting;
using Store.Storage.Data;
using Store.Storage.Files;
using Store.Storage.Wal;

namespace Store.Storage.Import;

/// <summary>
/// Converts a data directory that <c>etcdutl snapshot restore</c> has just created, so that recovery playbooks written
/// for etcd work unchanged. The member keeps the IDs, the membership and the revision that etcd would start with.
/// <code>
///   1. Restore member/snap/db into import/new/member.   After a crash, the import starts over.
///   2. Move member to import/member.                    From here on, the import is completed after a crash.
///   3. Move import/new/member to member.
///   4. Rename import to previous-TIME.
/// </code>
/// </summary>
public static class EtcdImport
{
    /// <summary>Imports the directory if etcdutl restored it, or completes an interrupted import.</summary>
    /// <param name="firstEntries">Returns the initial membership entries for the members in etcd's WAL.</param>
    /// <returns>The directory that keeps etcd's files, or <c>null</c> if there was nothing to import.</returns>
    /// <exception cref="StorageException">The import failed. etcd's files are unchanged.</exception>
    public static string? Run(
        string path,
        string? walDirectory,
        Func<RestoredEtcdLog, PersistRequest> firstEntries,
        TimeProvider time
    )
    {
        path = Path.TrimEndingDirectorySeparator(Path.GetFullPath(path));
        var import = Path.Combine(path, "import");
        var member = DataDirectory.MemberDirectoryOf(path);
        var original = DataDirectory.MemberDirectoryOf(import);
        var staged = Path.Combine(import, "new");
        // In this order, the checks cannot miss an import that another process is performing.
        if (ReadLog(path, walDirectory) is null && !Directory.Exists(original))
            return null;
        Disk.CreateDirectory(import);
        using var held = DataDirectory.AcquireLock(path, import);
        if (!Directory.Exists(original))
        {
            // Read the WAL again, because another process may have finished the import before the lock was acquired.
            if (ReadLog(path, walDirectory) is not { } log)
                return null;
            Stage(Path.Combine(member, "snap", "db"), staged, walDirectory, log.Owner, firstEntries(log));
            Disk.MoveDirectory(member, original);
        }
        if (!Disk.Exists(member) && Disk.Exists(DataDirectory.MemberDirectoryOf(staged)))
            Disk.MoveDirectory(DataDirectory.MemberDirectoryOf(staged), member);
        SnapshotRestore.Remove(staged, keepDirectory: false);
        var kept = Path.Combine(path, $"previous-{time.GetUtcNow():yyyyMMdd'T'HHmmss.fff'Z'}");
        Disk.MoveDirectory(import, kept);
        // The directory may have been restored again since an interrupted import.
        return Run(path, walDirectory, firstEntries, time) ?? kept;
    }

    static RestoredEtcdLog? ReadLog(string path, string? walDirectory)
    {
        if (!DataDirectory.ContainsEtcdData(path))
            return null;
        // A separate WAL directory can still contain the WAL of an earlier restore.
        var inside = Path.Combine(DataDirectory.MemberDirectoryOf(path), "wal");
        var log = RestoredEtcdLog.Read(Directory.Exists(inside) ? inside : walDirectory ?? inside);
        // etcd may have run with a copy of this WAL. Its database then has later entries, unless etcd was killed before
        // its next periodic commit. In that case, only the copy contains the writes that etcd has acknowledged.
        return log is not null && AppliedIndex(path) <= log.LastIndex && !WasUsedSince(walDirectory, inside)
            ? log
            : null;
    }

    /// <summary>Returns whether etcd has written to a separate WAL directory after the restore wrote its own.</summary>
    static bool WasUsedSince(string? walDirectory, string restored)
    {
        if (
            !Directory.Exists(walDirectory)
            || !Directory.Exists(restored)
            || RestoredEtcdLog.Read(walDirectory) is not null
        )
            return false;
        return LastWrite(walDirectory) >= LastWrite(restored);

        static DateTime LastWrite(string directory) =>
            Directory
                .EnumerateFiles(directory, "*.wal")
                .Where(WalFiles.IsEtcdFile)
                .Select(File.GetLastWriteTimeUtc)
                .DefaultIfEmpty()
                .Max();
    }

    static ulong AppliedIndex(string path)
    {
        var database = Path.Combine(DataDirectory.MemberDirectoryOf(path), "snap", "db");
        using var snapshot = SnapshotArchive.Open(database, HashCheck.Skipped);
        foreach (var (key, value) in snapshot.Read("meta"))
            if (key.Span.SequenceEqual("consistent_index"u8) && value.Length == sizeof(ulong))
                return BinaryPrimitives.ReadUInt64BigEndian(value.Span);
        return 0;
    }

    static void Stage(string database, string staged, string? walDirectory, DataOwner owner, PersistRequest first)
    {
        if (Directory.Exists(staged) && walDirectory is not null)
            WalFiles.Clear(walDirectory);
        SnapshotRestore.Remove(staged, keepDirectory: false);
        // etcdutl has verified and removed the hash, and has applied --bump-revision and --mark-compacted.
        using var snapshot = SnapshotArchive.Open(database, HashCheck.Skipped);
        SnapshotRestore.Run(snapshot.Read, staged, walDirectory, owner, first, new(0, MarkCompacted: false));
    }
}
