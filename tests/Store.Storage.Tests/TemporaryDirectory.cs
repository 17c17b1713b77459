namespace Store.Storage.Tests;

/// <summary>A temporary directory for one test that is deleted on disposal.</summary>
sealed class TemporaryDirectory : IDisposable
{
    internal string Path { get; } = Directory.CreateTempSubdirectory("store-storage-").FullName;

    internal string this[string name] => System.IO.Path.Combine(Path, name);

    /// <summary>
    /// Creates a crash-consistent copy of a directory, equivalent to the state after the process is killed. RocksDB's
    /// background threads keep running, so the copy is retried if files were created or deleted in the meantime.
    /// </summary>
    internal static void Copy(string from, string to)
    {
        for (var attempt = 0; ; attempt++)
        {
            var before = Listing(from);
            try
            {
                CopyOnce(from, to);
                if (Listing(from).SetEquals(before))
                    return;
            }
            catch (FileNotFoundException) when (attempt < 100)
            {
                // A compaction deleted the file, so retry.
            }
            Directory.Delete(to, recursive: true);
        }
    }

    static HashSet<string> Listing(string directory) =>
        [.. Directory.GetFiles(directory, "*", SearchOption.AllDirectories)];

    static void CopyOnce(string from, string to)
    {
        Directory.CreateDirectory(to);
        // Skip the lock file, because a killed process releases its lock.
        foreach (var file in Directory.GetFiles(from).Where(file => System.IO.Path.GetFileName(file) != "lock"))
            File.Copy(file, System.IO.Path.Combine(to, System.IO.Path.GetFileName(file)));
        foreach (var directory in Directory.GetDirectories(from))
            CopyOnce(directory, System.IO.Path.Combine(to, System.IO.Path.GetFileName(directory)));
    }

    public void Dispose() => Directory.Delete(Path, recursive: true);
}
