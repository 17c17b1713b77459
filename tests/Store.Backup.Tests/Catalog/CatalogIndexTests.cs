using System.Text.Json;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Xunit;
using static Store.Backup.Tests.TestManifests;

namespace Store.Backup.Tests;

public sealed class CatalogIndexTests : IDisposable
{
    const string Set = BackedUpMachine.DirectoryPath;
    const int Count = 40;

    static readonly BackupKey Key = BackupKey.TryParse(KeyFiles.Symmetric.OwnerFile)!;
    static readonly string Id = BackupName.NewId(Time(0), 1);
    static readonly string Name = BackupName.ForIndex(Set, Id);

    readonly MemoryTarget target = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => target.Dispose();

    [Fact]
    public async Task A_new_process_reads_only_the_index_and_what_has_changed_since()
    {
        await WriteIndexAsync();
        var (removed, damaged) = (BackupName.ForManifest(Backup(1)), BackupName.ForManifest(Backup(2)));
        target.Objects.TryRemove(removed, out _);
        target.Objects[damaged] = "damaged"u8.ToArray();
        await new BackupCatalog(target, Key).PublishAsync(Backup(Count), lastPart: default, Token);
        target.Reads.Clear();

        var content = await new BackupCatalog(target, Key).ReadAsync(Set, Token);

        Assert.Equal(
            [0, .. Enumerable.Range(3, Count - 2)],
            content.Backups.Select(backup => (int)backup.From).Order()
        );
        Assert.Equal(damaged, Assert.Single(content.Unusable).ManifestName);
        Assert.Equal(3, target.Reads.Count);
        Assert.DoesNotContain(Name, Orphans.Find(await target.ListAsync("", Token), content));
    }

    [Theory]
    [InlineData("unsigned")]
    [InlineData("other key")]
    [InlineData("truncated")]
    public async Task An_index_that_was_written_without_the_key_is_ignored(string forgery)
    {
        await WriteIndexAsync();
        IndexEntry[] entries =
        [
            .. from stored in await target.ListAsync("", Token)
            join backup in Enumerable.Range(0, Count).Select(Backup)
                on stored.Name equals BackupName.ForManifest(backup)
            select new IndexEntry(stored, backup with { Version = "forged" }, IsAbridged: false),
        ];
        var text = SignedJson.Write(
            JsonSerializer.Serialize(entries, IndexJson.Default.IndexEntryArray),
            forgery == "unsigned" ? null : BackupKey.TryParse(new byte[32])
        );
        using var block = PartCodec.Encode(text, key: null, "index", PartCodec.IndexNumber);
        target.Objects[Name] = forgery == "truncated" ? target.Objects[Name][..^1] : block.Memory.ToArray();

        var content = await new BackupCatalog(target, Key).ReadAsync(Set, Token);

        Assert.Equal(Enumerable.Repeat("test", Count), content.Backups.Select(backup => backup.Version));
        Assert.Empty(content.Unusable);
    }

    [Fact]
    public async Task The_index_does_not_make_backups_usable_without_their_key()
    {
        await WriteIndexAsync();

        var content = await new BackupCatalog(target, key: null).ReadAsync(Set, Token);

        Assert.Equal((0, Count), (content.Backups.Count, content.Unusable.Count));
    }

    static Manifest Backup(int from) => Streamed(Incremental(from, from + 1, level: 2)) with { KeyId = Key.Id };

    async Task WriteIndexAsync()
    {
        var catalog = new BackupCatalog(target, Key);
        for (var i = 0; i < Count; i++)
            await catalog.PublishAsync(Backup(i), lastPart: default, Token);
        await catalog.UpdateIndexAsync(Set, await catalog.ReadAsync(Set, Token), Id, Token);
    }
}
