using System.Text;
using Store.Protocol;
using Store.State.Salvage;
using Store.Storage.Engine;
using Store.Storage.Files;
using Store.Storage.Snapshots;

namespace Store.Storage.Salvage;

/// <summary>
/// A temporary copy of a possibly damaged RocksDB directory. RocksDB opens and repairs only the copy, because its
/// repair moves and rewrites files.
/// </summary>
/// <param name="original">The RocksDB directory, which does not have to exist.</param>
/// <param name="copy">The directory to create. It is deleted when this object is disposed.</param>
/// <param name="damage">The list to which the damaged and missing files of the original are added.</param>
sealed class DatabaseCopy(string original, string copy, List<FileDamage> damage) : IDisposable
{
    const string TablePattern = "*.sst";

    RocksEngine? engine;

    /// <summary>Copies and opens the database, and repairs it unless all of its checksums match.</summary>
    /// <exception cref="StorageException">A file cannot be opened, or the copy cannot be written.</exception>
    internal SalvagedDatabase Open(SalvagedLog log)
    {
        Disk.CreateDirectory(copy);
        if (!Disk.Exists(original))
        {
            damage.Add(new FileDamage(original, "the database directory is missing"));
            return Repair();
        }
        NamesIn(original, TablePattern).ForEach(CopyFile);
        return (CopyManifest() ? OpenIfIntact(log) : null) ?? Repair();
    }

    public void Dispose()
    {
        engine?.Dispose();
        if (Directory.Exists(copy))
            StateDirectories.Remove(copy);
    }

    /// <summary>Copies the current MANIFEST, or else the newest. Returns whether it exists and is intact.</summary>
    bool CopyManifest()
    {
        var manifests = NamesIn(original, "MANIFEST-*");
        if (manifests.Count == 0)
        {
            Report("MANIFEST", "the file is missing");
            return false;
        }
        var pointer = Path.Combine(original, StateFile.CurrentName);
        var current = Disk.Exists(pointer) ? Encoding.ASCII.GetString(DamagedFile.Read(pointer).Bytes) : "";
        var name = manifests.Find(each => each + "\n" == current);
        if (name is null)
            Report(StateFile.CurrentName, "the file is missing or corrupt");
        name ??= manifests[^1];
        CopyFile(name);
        WriteFile(StateFile.CurrentName, Encoding.ASCII.GetBytes(name + "\n"));
        return Verify(name, VerifyManifest);
    }

    static void VerifyManifest(Stream content)
    {
        try
        {
            StateFileChecks.Manifest(content, content.Length);
        }
        catch (EndOfStreamException)
        {
            // A crash can interrupt the last record. The records before it describe an older, consistent state.
        }
    }

    SalvagedDatabase? OpenIfIntact(SalvagedLog log)
    {
        try
        {
            engine = RocksEngine.OpenReadOnly(copy, new RocksOptions());
        }
        catch (StorageException e)
            when (e is { ExitCode: ExitCode.DataCorrupt or ExitCode.Failure, InnerException: RocksException rocks })
        {
            // RocksDB reports some corrupt metadata as "not found", "not supported" or "invalid argument".
            var problem = rocks.Message.Replace(copy + "/", "", StringComparison.Ordinal).TrimEnd();
            damage.Add(new FileDamage(original, $"the database cannot be opened: {problem}"));
            return null;
        }
        var tables = engine.Files().FindAll(file => file.IsTable);
        if (!tables.TrueForAll(table => Verify(table.Name, content => StateFileChecks.Table(content, table))))
            return null;
        // A newer file than those in the MANIFEST remains after a crash during a flush, but also after the MANIFEST was
        // truncated. It matters only if the log cannot replace it.
        var database = new SalvagedDatabase(engine, IsRepaired: false);
        if (
            NamesIn(copy, TablePattern) is not [.., var newest]
            || tables.Exists(table => table.Name == newest)
            || log.Continues(database)
        )
            return database;
        Report(newest, "the MANIFEST does not list the file and may be truncated");
        return null;
    }

    SalvagedDatabase Repair()
    {
        engine?.Dispose();
        engine = null;
        var tables = NamesIn(copy, TablePattern);
        if (Directory.EnumerateFiles(copy).Any())
            RocksEngine.Repair(copy);
        foreach (var discarded in tables.Except(NamesIn(copy, TablePattern), StringComparer.Ordinal))
            Report(discarded, "the file is damaged, and the repair discarded all of its rows");
        // Opening for writing creates the column families of which no file survived.
        RocksEngine.Open(copy, new RocksOptions()).Dispose();
        engine = RocksEngine.OpenReadOnly(copy, new RocksOptions());
        return new SalvagedDatabase(engine, IsRepaired: true);
    }

    bool Verify(string name, Action<Stream> check)
    {
        try
        {
            using var content = File.OpenRead(Path.Combine(copy, name));
            check(content);
            return true;
        }
        catch (Exception e) when (e is InvalidDataException or FileNotFoundException)
        {
            Report(name, e is FileNotFoundException ? "the file is missing" : e.Message);
            return false;
        }
    }

    void CopyFile(string name) => WriteFile(name, DamagedFile.Read(Path.Combine(original, name)).Bytes);

    void WriteFile(string name, byte[] content)
    {
        var path = Path.Combine(copy, name);
        Disk.Try(path, "cannot be written", () => File.WriteAllBytes(path, content));
    }

    void Report(string name, string problem) => damage.Add(new FileDamage(Path.Combine(original, name), problem));

    /// <summary>Returns the names of the matching files, oldest first.</summary>
    static List<string> NamesIn(string directory, string pattern) =>
        [
            .. Disk.Try(directory, "cannot be read", () => Directory.GetFiles(directory, pattern))
                .Select(path => Path.GetFileName(path))
                .OrderBy(name => name.Length)
                .ThenBy(name => name, StringComparer.Ordinal),
        ];
}
