using System.Text;
using Store.State.Engine;
using Store.State.Salvage;
using Store.Storage.Engine;
using Store.Storage.Files;

namespace Store.Storage.Salvage;

/// <summary>
/// Merges the table files of a damaged RocksDB directory without opening the database. The MANIFEST is optional and is
/// used only to detect missing and obsolete files.
/// </summary>
sealed class SalvagedTables : ISalvagedTables
{
    static readonly Comparer<(SalvagedRecord Record, int File)> MergeOrder = Comparer<(
        SalvagedRecord Record,
        int File
    )>.Create(
        static (a, b) =>
            a.Record.Key.AsSpan().SequenceCompareTo(b.Record.Key) is not 0 and var order
                ? order
                : (b.Record.Sequence, b.File).CompareTo((a.Record.Sequence, a.File))
    );

    readonly string directory;
    readonly List<FileDamage> damage;
    readonly List<SstFile> files = [];
    readonly List<UnreadableRange> unreadable = [];

    /// <summary>Scans the table files in a directory.</summary>
    /// <param name="directory">The RocksDB directory, which does not have to exist.</param>
    /// <param name="damage">The list to which damaged and missing files are added.</param>
    internal SalvagedTables(string directory, string scratch, List<FileDamage> damage)
    {
        (this.directory, this.damage) = (directory, damage);
        if (!Disk.Exists(directory))
        {
            damage.Add(new(directory, "the database directory is missing"));
            return;
        }
        var listed = ReadManifest(scratch)?.ToDictionary(file => file.Name, StringComparer.Ordinal);
        HasFileList = listed is not null;
        var present = NamesOf("*.sst");
        var missing = listed?.Values.ExceptBy(present, file => file.Name, StringComparer.Ordinal).ToList() ?? [];
        foreach (var file in missing)
        {
            damage.Add(new(Path.Combine(directory, file.Name), "the file is missing"));
            unreadable.Add(new(SstFile.TableOf(file.FirstKey), file.FirstKey, file.LastKey, file.FirstSequence));
        }
        // A file that the MANIFEST does not list is obsolete if the MANIFEST lists a newer file. Otherwise, keep the
        // file, because its entry is missing due to a crash or a truncated MANIFEST.
        var lastListed = missing.Count == 0 ? present.FindLastIndex(name => listed?.ContainsKey(name) is true) : -1;
        foreach (var name in present.Where((name, i) => i > lastListed || listed!.ContainsKey(name)))
            Add(new(Path.Combine(directory, name)), listed?.GetValueOrDefault(name));
    }

    public IReadOnlyList<UnreadableRange> Unreadable => unreadable;

    public bool HasFileList { get; }

    public IEnumerable<byte[]> Saved() => ChunkFile.Read(directory);

    public IEnumerable<SalvagedRecord> Scan(Table table)
    {
        var cursors = files.Where(file => file.Table == table).Select(file => file.Records().GetEnumerator()).ToList();
        var heads = new PriorityQueue<int, (SalvagedRecord, int)>(MergeOrder);
        void Advance(int file)
        {
            if (cursors[file].MoveNext())
                heads.Enqueue(file, (cursors[file].Current, file));
        }
        try
        {
            for (var file = 0; file < cursors.Count; file++)
                Advance(file);
            while (heads.TryDequeue(out var file, out _))
            {
                yield return cursors[file].Current;
                Advance(file);
            }
        }
        finally
        {
            cursors.ForEach(cursor => cursor.Dispose());
        }
    }

    /// <summary>Returns the names of the matching files, oldest first.</summary>
    List<string> NamesOf(string pattern) =>
        [
            .. Disk.Try(directory, "cannot be read", () => Directory.GetFiles(directory, pattern))
                .Select(path => Path.GetFileName(path))
                .OrderBy(name => name.Length)
                .ThenBy(name => name, StringComparer.Ordinal),
        ];

    List<ListedFile>? ReadManifest(string scratch)
    {
        var manifests = NamesOf("MANIFEST-*");
        var pointer = Path.Combine(directory, "CURRENT");
        var current = Disk.Exists(pointer) ? Encoding.ASCII.GetString(DamagedFile.Read(pointer).Bytes) : "";
        var name = manifests.Find(each => each + "\n" == current);
        if (name is null && manifests.Count > 0)
            damage.Add(new(pointer, "the file is missing or corrupt"));
        var path = Path.Combine(directory, name ?? manifests.LastOrDefault() ?? "MANIFEST");
        var listed = manifests.Count > 0 ? ListedFile.ReadAll(path, scratch) : null;
        if (listed is null)
            damage.Add(new(path, "the file is missing or corrupt; all table files were read without it"));
        return listed;
    }

    void Add(SstFile file, ListedFile? listed)
    {
        files.Add(file);
        // An interrupted flush or compaction leaves an incomplete file whose data also exists in other files.
        if (file.Problem is null || (HasFileList && listed is null))
            return;
        damage.Add(new(file.Path, file.Problem));
        Table[] tables = (listed is null ? file.Table : SstFile.TableOf(listed.FirstKey)) is { } known
            ? [known]
            : Enum.GetValues<Table>();
        foreach (var (after, upTo) in file.Lost)
        {
            if (upTo is null && after is not null && after.AsSpan().SequenceEqual(listed?.LastKey))
                continue;
            var (from, to) = (after ?? listed?.FirstKey, upTo ?? listed?.LastKey);
            unreadable.AddRange(
                tables.Select(table => new UnreadableRange(table, from, to, listed?.FirstSequence ?? 0))
            );
        }
    }
}
