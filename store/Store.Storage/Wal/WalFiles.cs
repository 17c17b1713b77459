using Store.Storage.Files;

namespace Store.Storage.Wal;

/// <summary>
/// Manages the files in a WAL directory. With --wal-dir, the directory may previously have been used by etcd. etcd's
/// files are recognized by their names and are never modified.
/// </summary>
static class WalFiles
{
    /// <summary>
    /// Returns whether the file belongs to etcd, such as the segment 0000000000000001-00000000000027a4.wal or the
    /// preallocated file 0.tmp.
    /// </summary>
    public static bool IsEtcdFile(string path)
    {
        var name = Path.GetFileName(path);
        return name.EndsWith(".tmp", StringComparison.Ordinal)
            ? name.Length > 4 && name[..^4].All(char.IsAsciiDigit)
            : name.Length >= 37 && name[16] == '-' && name[33..].StartsWith(".wal", StringComparison.Ordinal);
    }

    public static bool ContainsEtcdFiles(string directory) => Directory.EnumerateFiles(directory).Any(IsEtcdFile);

    /// <summary>Deletes the WAL and leaves all other files in place.</summary>
    public static void Clear(string directory)
    {
        if (!Directory.Exists(directory))
            return;
        foreach (
            var path in Segment
                .List(directory)
                .Select(segment => segment.Path)
                .Concat(CatchUpLog.RetainedIn(directory))
                .Append(SegmentPreparer.TemporaryPathIn(directory))
        )
            Disk.Try(path, "cannot be deleted", () => File.Delete(path));
    }

    /// <summary>
    /// Deletes the WAL if it contains no entries. Such a WAL is left behind when the creation of a member is
    /// interrupted.
    /// </summary>
    public static void ClearUnfinished(string directory, WalIdentity identity)
    {
        if (!Directory.Exists(directory))
            return;
        if (WalRecovery.Read(directory, identity) is not { Content.Entries.Count: > 0 })
            Clear(directory);
    }
}
