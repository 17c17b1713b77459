using System.Text;
using Store.Storage.Files;

namespace Store.Storage.Engine;

/// <summary>
/// Performs one scrub of the files of an open engine. Corrupt SST files are reported to the engine. The other files can
/// be regenerated from memory and are repaired in place.
/// </summary>
/// <param name="repaired">Called with a description of the corruption for each repaired file.</param>
public sealed class StateScrub(RocksEngine engine, ScrubReader reader, Action<string> repaired)
{
    /// <summary>
    /// Whether the saved index was corrupt and has been deleted. If so, the caller should save a new index.
    /// </summary>
    public bool DeletedIndex { get; private set; }

    /// <summary>
    /// Runs the scrub synchronously. If all files are intact, earlier corruption reports are cleared, because a
    /// transient read error may have caused them.
    /// </summary>
    /// <exception cref="StorageException">A file could not be checked or repaired.</exception>
    /// <exception cref="ObjectDisposedException">The engine was closed.</exception>
    public void Run()
    {
        var findings = engine.Corruption.ReportCount;
        RepairManifest();
        RepairIndex();
        foreach (var table in engine.Files().Where(file => file.IsTable))
        {
            var problem = reader.FindCorruption(PathOf(table.Name), content => StateFileChecks.Table(content, table));
            // A compaction may have deleted the file.
            if (problem is null || !engine.Files().Contains(table))
                continue;
            engine.Corruption.Report(problem);
            return;
        }
        engine.Corruption.Clear(findings);
    }

    void RepairManifest()
    {
        if (FindManifestCorruption() is not { } problem)
            return;
        engine.RewriteManifest();
        if (FindManifestCorruption() is { } remaining)
            engine.Corruption.Report(remaining);
        else
            repaired(problem);
    }

    string? FindManifestCorruption()
    {
        var manifest = engine.Files().Single(file => file.IsManifest);
        var pointer = Encoding.ASCII.GetBytes(manifest.Name + "\n");
        var problem = reader.FindCorruption(PathOf(manifest.Name), file =>
            StateFileChecks.Manifest(file, manifest.SizeBytes)
        ) ?? reader.FindCorruption(PathOf(StateFile.CurrentName), file => StreamChecks.Equal(file, pointer));
        // RocksDB may have started a new MANIFEST meanwhile.
        return problem is not null && engine.Files().Any(file => file.Name == manifest.Name) ? problem : null;
    }

    void RepairIndex()
    {
        var path = PathOf(ChunkFile.FileName);
        if (!File.Exists(path) || reader.FindCorruption(path, StateFileChecks.SavedIndex) is not { } problem)
            return;
        Disk.Try(path, "cannot be deleted", () => File.Delete(path));
        DeletedIndex = true;
        repaired(problem);
    }

    string PathOf(string name) => Path.Combine(engine.DirectoryPath, name);
}
