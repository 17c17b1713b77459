using Store.Backup;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the backup catalog. Each record describes one object in the backup target and consists of a name, a line feed
/// and a JSON document. A valid checksum is added to the document. If the name is empty, the manifest is stored under
/// the name that matches its content.
/// </summary>
sealed class BackupCatalogs : Parser
{
    static readonly DateTimeOffset Start = new(2026, 1, 1, 0, 0, 0, TimeSpan.Zero);

    public override IEnumerable<string> Tokens =>
        ["null", "[]", "-1", "9223372036854775806", "2147483647", "9999", "/backups/", "/parts/", ".json"];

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
    }

    public override void Run(byte[] input)
    {
        using var location = new Location();
        foreach (var record in Records.Split(input))
        {
            var words = Text(record).Split('\n', 2);
            var content = words is [_, var json] ? SignedJson.Write(json, key: null) : null;
            location.Objects[words[0].Length > 0 || content is null ? words[0] : NameOf(content)] = content;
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

    static Manifest Sample(long from, long to) =>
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
            Parts = [new(100, 50, new('0', 64))],
            Version = "1",
        };

    sealed class Location : IBackupTarget
    {
        /// <summary>The objects by name. A <c>null</c> value represents an object that is listed but missing.</summary>
        public Dictionary<string, byte[]?> Objects { get; } = new(StringComparer.Ordinal);

        string IBackupTarget.Location => "memory";

        public Task<IReadOnlyList<Backup.Targets.StoredObject>> ListAsync(
            string prefix,
            CancellationToken cancellationToken
        )
        {
            var objects = Objects.Select(stored => new Backup.Targets.StoredObject(
                stored.Key,
                stored.Value?.Length ?? 0,
                DateTimeOffset.UnixEpoch
            ));
            var listing = new ObjectListing("memory", root: "", new ListingQuery(Prefix: ""));
            return Task.FromResult(
                listing.Accept(new ListingPage<Backup.Targets.StoredObject>([.. objects], [], Next: null)).Entries
            );
        }

        public Task<byte[]?> GetAsync(string name, int maxBytes, CancellationToken cancellationToken) =>
            Task.FromResult(Objects.GetValueOrDefault(name));

        public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task<bool> PutNewAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
            throw new NotSupportedException();

        public Task DeleteAsync(string name, CancellationToken cancellationToken) => throw new NotSupportedException();

        public void Dispose() { }
    }
}
