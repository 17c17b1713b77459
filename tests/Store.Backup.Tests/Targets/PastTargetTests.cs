using System.Text;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Reads past states of a versioned bucket on real S3 servers.</summary>
public abstract class PastTargetContract
{
    const string Manifest = "set/backups/0000000000000000002-0000000000000000000-full-20261127T203400Z-1f2e3d4c.json";

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    protected abstract Task<Uri> UrlAsync();

    [Fact]
    public async Task Listings_and_reads_show_the_objects_of_the_chosen_time()
    {
        await using var server = await S3Server.StartAsync(await UrlAsync(), Cancellation);
        await server.EnableVersioningAsync(Cancellation);
        using var present = server.OpenWithPageSize(2);
        await PutAsync(present, "outdated", "a/1", "a/10", "gone/1");
        await PutAsync(present, "original", "a/1", "a/2", "a/3", "b/c/1");
        await DeleteAsync(present, "a/10", "gone/1");
        await PutAsync(present, "original", Manifest);
        Assert.Null(await present.FindHiddenVersionAsync(Cancellation));
        await Task.Delay(TimeSpan.FromSeconds(1), Cancellation);
        for (var i = 0; i < 3; i++)
            await PutAsync(present, "junk", "a/1", "a/10", "a/4", "new/1", Manifest);
        await DeleteAsync(present, "a/1", "a/2", "b/c/1");

        var time = Assert.NotNull(await present.FindHiddenVersionAsync(Cancellation));
        using var past = new PastTarget(new S3Target(server.Location(), pageSize: 2), time);

        // These reads come first, so that they cannot use the results of a listing.
        Assert.Equal("original"u8.ToArray(), await past.GetAsync("a/1", 100, Cancellation));
        Assert.Equal("rig"u8.ToArray(), await past.GetAsync("a/2", from: 1, bytes: 3, Cancellation));
        foreach (var absent in new[] { "a/", "a/10", "a/4", "b", "gone/1", "never" })
            Assert.Null(await past.GetAsync(absent, 100, Cancellation));
        Assert.Equal(
            ["a/1 8", "a/2 8", "a/3 8", "b/c/1 8", $"{Manifest} 8"],
            (await past.ListAsync("", Cancellation)).Select(stored => $"{stored.Name} {stored.Bytes}")
        );
        Assert.Equal(["a/2", "a/3"], (await past.ListAsync("a/", "a/1", Cancellation)).Select(stored => stored.Name));
        Assert.Equal(["a", "b", "set"], await past.ListDirectoriesAsync("", Cancellation));
        Assert.Equal(["c"], await past.ListDirectoriesAsync("b/", Cancellation));
        Assert.Equal("original"u8.ToArray(), await past.GetAsync(Manifest, 100, Cancellation));
        await Assert.ThrowsAsync<BackupException>(() => past.DeleteAsync("a/3", Cancellation));
        await Assert.ThrowsAsync<BackupException>(() => PutAsync(past, "junk", "a/3"));
        Assert.Equal("original"u8.ToArray(), await present.GetAsync("a/3", 100, Cancellation));
    }

    [Fact]
    public async Task A_bucket_without_versioning_has_no_past()
    {
        await using var server = await S3Server.StartAsync(await UrlAsync(), Cancellation);
        using var present = server.Location().Open();
        await PutAsync(present, "original", Manifest, Manifest);
        Assert.Null(await present.FindHiddenVersionAsync(Cancellation));
        using var past = (server.Location() with { AsOf = DateTimeOffset.UtcNow }).Open();
        foreach (
            var read in new Func<Task>[]
            {
                () => past.ListAsync("", Cancellation),
                () => past.ListDirectoriesAsync("", Cancellation),
                () => past.GetAsync(Manifest, 100, Cancellation),
            }
        )
            Assert.Contains(
                "requires versioning",
                (await Assert.ThrowsAsync<BackupException>(read)).Message,
                StringComparison.Ordinal
            );
    }

    static async Task PutAsync(IBackupTarget target, string content, params string[] names)
    {
        foreach (var name in names)
            await target.PutAsync(name, Encoding.UTF8.GetBytes(content), Cancellation);
    }

    static async Task DeleteAsync(IBackupTarget target, params string[] names)
    {
        foreach (var name in names)
            await target.DeleteAsync(name, Cancellation);
    }
}

[Tier2]
public sealed class CephPastTargetTests : PastTargetContract
{
    protected override Task<Uri> UrlAsync() => LocalS3.UrlAsync();
}

[Tier2]
public sealed class MinioPastTargetTests(LocalMinio minio) : PastTargetContract
{
    protected override Task<Uri> UrlAsync() => minio.UrlAsync();
}
