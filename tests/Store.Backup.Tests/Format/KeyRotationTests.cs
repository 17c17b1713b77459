using System.Text;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Xunit;

namespace Store.Backup.Tests;

public sealed class KeyRotationTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData(Layout.Files, false, 0)]
    [InlineData(Layout.Files, false, MergePolicy.MaxRewriteBytes)]
    [InlineData(Layout.Files, true, 0)]
    [InlineData(Layout.Log, false, 0)]
    [InlineData(Layout.Log, false, MergePolicy.MaxRewriteBytes)]
    [InlineData(Layout.Log, true, 0)]
    [Tier2]
    public async Task Every_revision_can_be_restored_after_a_rotation_and_merges(
        Layout layout,
        bool usesKeyPair,
        long rewriteBytes
    )
    {
        const int perKey = MergePolicy.RunLength + 8;
        var secret = Encoding.ASCII.GetBytes([.. KeyFiles.Secret.Reverse()]);
        using var backups = new BackedUpMachine(usesKeyPair ? KeyFiles.Pair : KeyFiles.Symmetric)
        {
            Layout = layout,
            MaxRewriteBytes = rewriteBytes,
        };
        for (var value = 1; value <= 2 * perKey; value++)
        {
            if (value == perKey)
                backups.Rotate(usesKeyPair ? KeyFiles.CreatePair() : new(secret, secret));
            backups.Machine.Put("a", $"{value}");
            await backups.TakeNextAsync(Cancellation);
        }
        Assert.True(await backups.MergeAsync(Cancellation));
        // Key pairs with the same secret have the same ID, so one merge takes the whole log.
        Assert.Equal(layout == Layout.Files || !usesKeyPair, await backups.MergeAsync(Cancellation));

        foreach (var value in new[] { 1, perKey - 1, perKey, 2 * perKey })
            Assert.Equal(
                $"a={value}",
                (await backups.RestoreAsync(new RecoveryTarget.Revision(value + 1), Cancellation)).Dump()
            );
    }

    [Fact]
    public void A_file_with_an_invalid_previous_key_is_rejected() =>
        Assert.Null(BackupKey.TryParse(Encoding.ASCII.GetBytes($"{KeyFiles.Secret}\n---\n{KeyFiles.Secret[1..]}")));
}
