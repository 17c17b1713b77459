using System.Security.Cryptography;
using Store.Backup.Format;
using Xunit;

namespace Store.Backup.Tests;

[Tier2]
public sealed class ResumedRestoreTests
{
    [Fact]
    public async Task A_restore_that_loses_access_to_its_bucket_resumes_with_its_downloads()
    {
        await using var server = await GcsServer.StartAsync();
        using var source = new BackedUpMachine(target: server.Location().Open());
        for (var i = 0; i < 40; i++)
            source.Machine.Put($"key-{i}", Convert.ToBase64String(RandomNumberGenerator.GetBytes(500_000)));
        var full = await source.TakeFullAsync(TestContext.Current.CancellationToken);
        // A restore starts with the index in the last part, and then reads the others in order.
        Assert.Equal(3, full.Parts.Length);
        await using var cluster = LoopbackCluster.Create(Product.Store, 1);

        var interrupted = await RestoreWithoutAsync(part: 1);

        Assert.Contains("run the command again to resume", interrupted.Error, StringComparison.Ordinal);
        (await RestoreWithoutAsync(part: 0)).Succeeded();
        Assert.False(Directory.Exists($"{cluster[0].DataDirectory}.restoring"));

        Task<ShellResult> RestoreWithoutAsync(int part)
        {
            server.Forbidden = BackupName.Locate(full, part).Name;
            return RestoreCommand.RunAsync(server.LocationFlag, cluster, [.. server.Flags(server.Url)]);
        }
    }
}
