using Store.Backup.Catalog;
using Store.Backup.Encryption;
using Store.Backup.Format;
using Xunit;

namespace Store.Backup.Tests;

public sealed class PlaintextRetentionTests : IDisposable
{
    const string SetPath = BackedUpMachine.DirectoryPath;

    static readonly BackupKey Key = BackupKey.TryParse(KeyFiles.Symmetric.AgentFile)!;
    static readonly RetentionPolicy TwoDays = new(PitrDays: 2, Hourly: 0, Daily: 0, Weekly: 0, MinFullBackups: 1);

    readonly MemoryTarget location = new();

    /// <summary>How the member is related to the unencrypted backups.</summary>
    Relation relation = Relation.Earlier;

    static CancellationToken Token => TestContext.Current.CancellationToken;

    /// <summary>With one backup a day, the key is added on day 3, which starts a new sequence.</summary>
    [Theory]
    [InlineData(2, "")]
    [InlineData(3, "")]
    [InlineData(4, "1")]
    [InlineData(5, "1 2 3")]
    public async Task Unencrypted_backups_expire_when_encrypted_ones_cover_the_policy(int today, string expected)
    {
        for (var day = 1; day <= today; day++)
            await (day < 3 ? PublishAsync(day, key: null, sequence: 40 + day) : PublishAsync(day, Key, day - 2));
        var last = TestManifests.Incremental(2, 3, at: 3 * 24 - 1) with { History = "plaintext", Sequence = 42 };
        await new BackupCatalog(location, null).PublishAsync(last, lastPart: default, Token);
        Assert.Equal(expected, await ExpiredAsync());
    }

    [Fact]
    public async Task An_unencrypted_manifest_with_the_ID_of_an_encrypted_backup_is_not_removed()
    {
        var first = await PublishAsync(day: 7, Key, sequence: 1);
        await PublishAsync(day: 8, Key, sequence: 2);
        await PublishAsync(day: 9, Key, sequence: 3);
        await PublishAsync(day: 5, key: null, sequence: 1);
        var forged = TestManifests.Full(6, at: 6 * 24) with { Id = first.Id, History = "plaintext" };
        await new BackupCatalog(location, null).PublishAsync(forged, lastPart: default, Token);
        Assert.Equal("5", await ExpiredAsync());
    }

    [Theory]
    [InlineData(nameof(Relation.Continued), "1 2")]
    [InlineData(nameof(Relation.Different), "1 2")]
    [InlineData(nameof(Relation.Cloned), "")]
    public async Task The_unencrypted_backups_of_a_clone_do_not_expire(string compared, string expected)
    {
        relation = Enum.Parse<Relation>(compared);
        await AddKeyAsync();
        Assert.Equal(expected, await ExpiredAsync());
    }

    [Fact]
    public async Task A_clone_that_is_too_far_behind_for_a_comparison_keeps_its_unencrypted_backups()
    {
        await AddKeyAsync();
        var behind = TestManifests.Incremental(2, 3, at: 8 * 24) with { History = "plaintext" };
        await new BackupCatalog(location, null).PublishAsync(behind, lastPart: default, Token);
        Assert.Equal("", await ExpiredAsync());
    }

    [Fact]
    public async Task Unencrypted_backups_that_an_encrypted_clone_shares_do_not_expire()
    {
        await AddKeyAsync();
        var clone = TestManifests.Full(8, at: 8 * 24 + 1) with
        {
            History = "clone",
            Forks = [new("encrypted", Shared: default, IsClone: true)],
            KeyId = Key.Id,
        };
        await new BackupCatalog(location, Key).PublishAsync(clone, lastPart: default, Token);
        Assert.Equal("", await ExpiredAsync());
    }

    [Fact]
    public async Task A_key_is_rejected_next_to_an_unencrypted_clone_unless_encrypted_backups_exist()
    {
        await PublishAsync(day: 1, key: null, sequence: 1);
        await RequireNoCloneAsync();

        relation = Relation.Cloned;
        var failure = await Assert.ThrowsAsync<BackupException>(RequireNoCloneAsync);
        Assert.Equal(BackupFailure.Misconfigured, failure.Failure);

        await PublishAsync(day: 2, Key, sequence: 1);
        await RequireNoCloneAsync();
    }

    public void Dispose() => location.Dispose();

    PlaintextRetention CreateRetention() => new(location, (_, _) => Task.FromResult(relation));

    Task<CatalogContent> ReadAsync() => new BackupCatalog(location, Key).ReadAsync(SetPath, Token);

    async Task RequireNoCloneAsync() => await CreateRetention().RequireNoCloneAsync(SetPath, await ReadAsync(), Token);

    /// <summary>Publishes two unencrypted backups, and enough encrypted ones to replace them.</summary>
    async Task AddKeyAsync()
    {
        foreach (var day in new[] { 1, 2, 7, 8, 9 })
            await PublishAsync(day, day < 7 ? null : Key, sequence: day);
    }

    async Task<Manifest> PublishAsync(int day, BackupKey? key, long sequence)
    {
        var manifest = TestManifests.Full(day, at: day * 24) with
        {
            History = key is null ? "plaintext" : "encrypted",
            Sequence = sequence,
            KeyId = key?.Id,
        };
        await new BackupCatalog(location, key).PublishAsync(manifest, lastPart: default, Token);
        return manifest;
    }

    async Task<string> ExpiredAsync()
    {
        var content = await ReadAsync();
        var end = content.Backups.Where(backup => backup.History == "encrypted").MaxBy(backup => backup.To);
        var lineage = new Lineage(end, Forks: []) { Checked = new Histories(content.All).NewestFirst };
        var expired = await CreateRetention()
            .FindExpiredAsync(SetPath, new(content, lineage, TestManifests.Time(10 * 24)), TwoDays, default, Token);
        return string.Join(' ', expired.Select(backup => backup.To).Order());
    }
}
