using Store.Agent.Catalog;
using Store.Agent.Encryption;
using Store.Agent.Format;
using Xunit;

namespace Store.Agent.Tests;

public sealed class PlaintextRetentionTests : IDisposable
{
    static readonly BackupKey Key = BackupKey.TryParse(KeyFiles.Symmetric.AgentFile)!;
    static readonly RetentionPolicy TwoDays = new(PitrDays: 2, Hourly: 0, Daily: 0, Weekly: 0, MinFullBackups: 1);

    readonly MemoryTarget location = new();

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
        await new BackupCatalog(location, null).PublishAsync(last, Token);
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
        await new BackupCatalog(location, null).PublishAsync(forged, Token);
        Assert.Equal("5", await ExpiredAsync());
    }

    public void Dispose() => location.Dispose();

    async Task<Manifest> PublishAsync(int day, BackupKey? key, long sequence)
    {
        var manifest = TestManifests.Full(day, at: day * 24) with
        {
            History = key is null ? "plaintext" : "encrypted",
            Sequence = sequence,
            KeyId = key?.Id,
        };
        await new BackupCatalog(location, key).PublishAsync(manifest, Token);
        return manifest;
    }

    async Task<string> ExpiredAsync()
    {
        const string directory = BackedUpMachine.DirectoryPath;
        var content = await new BackupCatalog(location, Key).ReadAsync(directory, Token);
        var expired = await new PlaintextRetention(location).FindExpiredAsync(
            directory,
            content,
            TwoDays,
            default,
            Token
        );
        return string.Join(' ', expired.Select(backup => backup.To).Order());
    }
}
