using Store.Backup;
using Store.Backup.Catalog;
using Store.Backup.Format;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the backup catalog. Each record describes one object in the backup target and consists of a name, a line feed
/// and a JSON document. A valid checksum is added to the document. If the name is empty, the manifest is stored under
/// the name that matches its content. An object in the log also gets a part.
/// </summary>
sealed class BackupCatalogs : Parser
{
    const int PartBytes = 50;

    static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public override IEnumerable<string> Tokens =>
        [
            "null",
            "[]",
            "-1",
            "9223372036854775806",
            "2147483647",
            "9999",
            "/backups/",
            "/parts/",
            "/log/",
            "-next",
            ".json",
        ];

    public override IEnumerable<byte[]> Seeds()
    {
        var (full, first, second) = (Sample(0, 10), Sample(10, 20), Sample(20, 30));
        var packed = first with
        {
            DataKeys = [new(full.ClusterId, full.ClusterId, [1])],
            Packed = [new(first.Id, first.To, 0, 1, full.ClusterId)],
        };
        yield return Records.Join(Stored("", full), Stored("", first), Stored("", second));
        yield return Records.Join(Stored(BackupName.ForManifest(full), full), Stored("", packed));
        yield return Utf8(BackupName.ForManifest(first));
        var (slot, merged) = (
            Streamed(first, Placement.Slot),
            Streamed(Sample(10, 30), Placement.Log) with
            {
                Level = 1,
            }
        );
        yield return Records.Join(Stored("", full), Stored("", slot), Stored("", Streamed(second, Placement.Log)));
        yield return Records.Join(Stored("", full), Stored(BackupName.ForManifest(slot), slot), Stored("", merged));
    }

    public override void Run(byte[] input)
    {
        using var location = new MemoryLocation();
        foreach (var record in Records.Split(input))
        {
            var words = Text(record).Split('\n', 2);
            var content = words is [_, var json] ? SignedJson.Write(json, key: null) : null;
            var name = words[0].Length > 0 || content is null ? words[0] : NameOf(content);
            location.Objects[name] =
                content is null || LogName.Parse(name) is null ? content : [.. content, 0, .. new byte[PartBytes]];
        }
        var found = new BackupCatalog(location, key: null).ReadAsync("", default).GetAwaiter().GetResult();
        _ = Orphans.Find(location.ListAsync("", default).GetAwaiter().GetResult(), found);
        foreach (var cluster in found.Backups.GroupBy(backup => backup.DirectoryPath))
            Plan([.. cluster]);
    }

    static void Plan(List<Manifest> backups)
    {
        RecoveryTarget[] targets =
        [
            new RecoveryTarget.Latest(),
            new RecoveryTarget.Revision(15),
            new RecoveryTarget.Time(Start.AddMinutes(15)),
        ];
        foreach (var target in targets)
            _ = RecoveryPlan.Find(backups, target, out _)?.RecoveryTime;
        _ = RecoveryPlan.Covering(backups, since: 12, until: 25);
        _ = RecoveryWindow.FindAll(backups);
        _ = Retention.Expired(backups, RetentionPolicy.Default);
        _ = MergePolicy.Next(backups);
        _ = LogMergePolicy.Next(backups, Start.AddDays(1), canDecrypt: _ => true);
        _ = backups.SelectMany(backup => backup.Contents.Select(backup.DataKey)).Count();
    }

    static string NameOf(byte[] manifest)
    {
        try
        {
            return BackupName.ForManifest(ManifestSerializer.Read("manifest", manifest, key: null));
        }
        catch (BackupException)
        {
            return "";
        }
    }

    static byte[] Stored(string name, Manifest manifest)
    {
        var json = SignedJson.Read(ManifestSerializer.Write(manifest, key: null)).Json;
        return Utf8($"{name}\n{string.Concat(json.Split(' ', '\n'))}");
    }

    static Manifest Streamed(Manifest incremental, Placement placement) =>
        incremental with
        {
            FeatureLevel = Protocol.FeatureLevels.StreamedBackups,
            FromIndex = (ulong)incremental.From,
            Placement = placement,
            IndexBytes = 1,
        };

    public static Manifest Sample(long from, long to) =>
        new()
        {
            FeatureLevel = Protocol.FeatureLevels.First,
            Id = BackupName.NewId(Start.AddMinutes(to), 1),
            Kind = from == 0 ? BackupKind.Full : BackupKind.Incremental,
            ClusterId = BackupName.FormatId(1),
            Incarnation = BackupName.FormatId(3),
            MemberId = BackupName.FormatId(2),
            History = "history",
            From = from,
            To = to,
            Compacted = -1,
            AppliedIndex = (ulong)to,
            RevisionChecksum = 1,
            Points = [new(to, Start.AddMinutes(to))],
            PlainBytes = 100,
            Parts = [new(100, PartBytes, new('0', 64))],
            Version = "1",
        };
}
