using System.Globalization;
using Store.Protocol;
using Store.Raft;
using Store.Storage.Files;

namespace Store.Storage.Snapshots;

/// <summary>
/// Manages the directories under member/state. The file "current" names the active engine directory. Atomically
/// replacing that file installs a received snapshot, so a crash leaves either the old state or the new one.
/// <code>
///   current              name of the active directory, and "installed INDEX TERM" if it came from a snapshot
///   engine-00000002/     active
///   engine-00000003/     being received; complete once it contains a "snapshot" file
///   outgoing-00000001/   checkpoint that is being sent; obsolete after a restart
/// </code>
/// </summary>
sealed class StateDirectories
{
    const ulong Format = 1;
    const string EnginePrefix = "engine-";
    const string OutgoingPrefix = "outgoing-";

    readonly string directory;
    readonly Lock gate = new();
    ulong lastNumber;

    StateDirectories(string directory, string current, InstalledSnapshot? installed)
    {
        this.directory = directory;
        Current = current;
        Installed = installed;
        lastNumber = Directory.EnumerateDirectories(directory).Append(current).Select(NumberOf).Max();
    }

    /// <summary>The active engine directory, which may not exist yet.</summary>
    internal string Current { get; private set; }

    /// <summary>The snapshot that the active engine came from, or <c>null</c> if the engine started empty.</summary>
    internal InstalledSnapshot? Installed { get; private set; }

    static string CurrentFileOf(string directory) => Path.Combine(directory, "current");

    internal static StateDirectories Open(string directory)
    {
        Disk.CreateDirectory(directory);
        if (Read(directory) is { } directories)
            return directories;
        // The pointer file is written before the first engine directory is created. If engine directories exist but the
        // pointer file is missing, the active directory cannot be determined.
        var engines = Directory.GetDirectories(directory, EnginePrefix + "*");
        if (engines.Length > 0)
            throw new StorageException(
                ExitCode.DataCorrupt,
                $"{CurrentFileOf(directory)}: the file is missing, although the directory contains a database"
            );
        var first = Path.Combine(directory, EnginePrefix + "00000001");
        WritePointer(directory, first, null);
        return new(directory, first, null);
    }

    /// <summary>
    /// Reads the pointer file without modifying anything. Returns <c>null</c> if no engine is active yet.
    /// </summary>
    internal static StateDirectories? Read(string directory)
    {
        if (!Directory.Exists(directory) || ChecksummedText.Read(CurrentFileOf(directory)) is not { } lines)
            return null;
        lines.RequireFormat(Format);
        InstalledSnapshot? installed = null;
        if (lines.TextOrNull("installed")?.Split(' ') is [var index, var term])
            installed = new(new(lines.Parse(index)), new(lines.Parse(term)));
        return new(directory, Path.Combine(directory, lines.FileName(lines.Text("directory"))), installed);
    }

    internal string NewEngine() => Next(EnginePrefix);

    internal string NewOutgoing() => Next(OutgoingPrefix);

    /// <summary>Durably makes the given directory the active engine.</summary>
    internal void Activate(string engine, InstalledSnapshot installed)
    {
        lock (gate)
        {
            WritePointer(directory, engine, installed);
            Current = engine;
            Installed = installed;
        }
    }

    /// <inheritdoc cref="ChecksummedText.Repair"/>
    internal string? RepairPointer(ScrubReader reader)
    {
        lock (gate)
            return ChecksummedText.Repair(CurrentFileOf(directory), PointerLines(Current, Installed), reader);
    }

    /// <summary>
    /// Finds a received snapshot that was not activated because of a crash, although the WAL had already been reset to
    /// it. Returns <c>null</c> if the active state comes from that snapshot or a later one. In that case, another
    /// directory with the same index can only be an old state that has been modified since it was received.
    /// </summary>
    internal string? FindComplete(LogIndex index, Term term) =>
        Installed?.Index >= index
            ? null
            : Directory
                .GetDirectories(directory, EnginePrefix + "*")
                .FirstOrDefault(engine => engine != Current && SnapshotManifest.IsComplete(engine, index, term));

    /// <summary>Removes all inactive directories. Must be called before any snapshot is sent or received.</summary>
    internal void RemoveUnused()
    {
        foreach (var unused in Directory.GetDirectories(directory).Where(path => path != Current))
            Remove(unused);
    }

    internal static void Remove(string path) =>
        Disk.Try(path, "cannot be deleted", () => Directory.Delete(path, recursive: true));

    string Next(string prefix)
    {
        lock (gate)
            return Path.Combine(directory, prefix + (++lastNumber).ToString("d8", CultureInfo.InvariantCulture));
    }

    static ulong NumberOf(string path) =>
        ulong.TryParse(
            Path.GetFileName(path).Split('-')[^1],
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : 0;

    static void WritePointer(string directory, string engine, InstalledSnapshot? installed) =>
        ChecksummedText.Write(CurrentFileOf(directory), PointerLines(engine, installed));

    static List<(string, string)> PointerLines(string engine, InstalledSnapshot? installed)
    {
        List<(string, string)> lines = [("format", $"{Format}"), ("directory", Path.GetFileName(engine))];
        if (installed is { } from)
            lines.Add(("installed", $"{from.Index} {from.Term}"));
        return lines;
    }
}

/// <summary>The log index and term of an installed snapshot.</summary>
public readonly record struct InstalledSnapshot(LogIndex Index, Term Term);
