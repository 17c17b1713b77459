using System.Net;
using Microsoft.AspNetCore.Http;
using Store.Backup.Restore;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests restoring from an <c>etcdctl snapshot save</c> file that must be downloaded first.</summary>
[Tier2]
public sealed class SnapshotDownloadTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("snapshot-test-");

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    string At(string name) => Path.Combine(directory.FullName, name);

    [Fact]
    public async Task A_member_is_restored_from_an_etcd_snapshot_at_a_URL()
    {
        await using (var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Cancellation))
        {
            foreach (var command in new[] { "put from etcd", $"snapshot save {At("etcd.db")}" })
                (
                    await Shell.RunAsync(
                        Binaries.Etcdctl,
                        [$"--endpoints={etcd[0].ClientUrl}", .. command.Split(' ')],
                        null,
                        TimeSpan.FromSeconds(30),
                        cancellationToken: Cancellation
                    )
                ).Succeeded();
        }
        await using var server = await PrivateCAServer.StartAsync(context =>
            context.Response.SendFileAsync(At("etcd.db"), context.RequestAborted)
        );
        var restored = await RestoreAsync($"{server.Url}etcd.db?signature=secret", $"--http-cacert={server.CAFile}");
        Assert.True(restored.ExitCode == 0, restored.ToString());
        Assert.Contains("1 rows", restored.Output, StringComparison.Ordinal);
        Assert.Equal(["data", "etcd.db"], directory.EnumerateFileSystemInfos().Select(entry => entry.Name).Order());
    }

    [Theory]
    [InlineData(200, "a login page instead of a database", "--skip-hash-check")]
    [InlineData(404, "", "not found (404)")]
    [InlineData(403, "", "Authorization header")]
    [InlineData(302, "", "redirect (302)")]
    [InlineData(500, "", "status 500")]
    public async Task A_failed_download_is_reported_in_one_line(int status, string body, string expected)
    {
        await using var server = await PrivateCAServer.StartAsync(context =>
        {
            context.Response.StatusCode = status;
            return context.Response.WriteAsync(body, context.RequestAborted);
        });
        var restored = await RestoreAsync($"{server.Url}etcd.db?signature=secret", $"--http-cacert={server.CAFile}");
        Assert.Equal(1, restored.ExitCode);
        Assert.Contains(
            $"{server.Url}etcd.db",
            Assert.Single(restored.Error.Trim().Split('\n')),
            StringComparison.Ordinal
        );
        Assert.Contains(expected, restored.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", restored.Error, StringComparison.Ordinal);
        Assert.Empty(directory.EnumerateFileSystemInfos());
    }

    [Fact]
    public async Task A_download_sends_the_authorization_header_and_can_be_restricted_to_public_hosts()
    {
        var requests = 0;
        await using var server = await PrivateCAServer.StartAsync(context =>
        {
            requests++;
            context.Response.StatusCode = context.Request.Headers.Authorization == "Bearer me" ? 200 : 401;
            return context.Response.WriteAsync("content", context.RequestAborted);
        });
        File.WriteAllText(At("authorization"), "Bearer me\n");
        var sizes = new List<long>();
        var download = new SnapshotDownload(At("file"), sizes.Add);
        var options = new UrlOptions(At("authorization"), server.CAFile, PublicHostsOnly: false);
        await download.SaveAsync(server.Url, options, Cancellation);
        Assert.Equal("content", File.ReadAllText(At("file")));
        Assert.Equal(1, requests);
        var rejected = await Assert.ThrowsAsync<BackupException>(() =>
            download.SaveAsync(server.Url, options with { PublicHostsOnly = true }, Cancellation)
        );
        Assert.Equal((BackupFailure.Denied, 1), (rejected.Failure, requests));
    }

    [Fact]
    public async Task A_large_object_is_downloaded_completely_in_chunks()
    {
        using var bucket = new DirectoryTarget(directory.CreateSubdirectory("bucket").FullName);
        var content = new byte[20_000_001];
        new Random(1).NextBytes(content);
        await bucket.PutAsync("old/etcd.db", content, Cancellation);
        var sizes = new List<long>();
        var download = new SnapshotDownload(At("file"), sizes.Add);
        await download.SaveAsync(new LocationOptions.LocalDirectory(bucket.Location), "old/etcd.db", Cancellation);
        Assert.Equal(content, File.ReadAllBytes(At("file")));
        Assert.Equal([content.Length], sizes);
        var missing = await Assert.ThrowsAsync<BackupException>(() =>
            download.SaveAsync(new LocationOptions.LocalDirectory(bucket.Location), "old/etcd", Cancellation)
        );
        Assert.Contains("old/etcd does not exist", missing.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_volume_that_is_too_small_is_reported_before_anything_is_written()
    {
        Prerequisite.RequireRoot("Mounting a file system");
        var disk = directory.CreateSubdirectory("disk");
        File.WriteAllBytes(At("etcd.db"), new byte[1 << 20]);
        Shell.Run("mount", "-t", "tmpfs", "-o", "size=20m", "none", disk.FullName).Succeeded();
        try
        {
            var restored = await Shell.RunAsync(
                Binaries.Store,
                ["snapshot", "restore", At("etcd.db"), $"--data-dir={disk.FullName}/data"],
                null,
                TimeSpan.FromSeconds(30),
                cancellationToken: Cancellation
            );
            Assert.Contains("MiB larger", restored.Error, StringComparison.Ordinal);
            Assert.Empty(disk.EnumerateFileSystemInfos());
        }
        finally
        {
            Shell.Run("umount", disk.FullName).Succeeded();
        }
    }

    /// <summary>The backups are unpacked on the same volume as the restored state.</summary>
    [Fact]
    public async Task A_restore_from_backups_reports_how_much_larger_the_volume_must_be()
    {
        Prerequisite.RequireRoot("Mounting a file system");
        using var backups = new BackedUpMachine();
        backups.Machine.Put("key", "value");
        await backups.TakeFullAsync(Cancellation);
        var disk = directory.CreateSubdirectory("disk");
        Shell.Run("mount", "-t", "tmpfs", "-o", "size=20m", "none", disk.FullName).Succeeded();
        try
        {
            var restored = await Shell.RunAsync(
                Binaries.Store,
                ["snapshot", "restore", "--location", backups.Target.Location, $"--data-dir={disk.FullName}/data"],
                null,
                TimeSpan.FromSeconds(30),
                cancellationToken: Cancellation
            );
            Assert.Contains("MiB larger", restored.Error, StringComparison.Ordinal);
            Assert.Empty(disk.EnumerateFileSystemInfos());
        }
        finally
        {
            Shell.Run("umount", disk.FullName).Succeeded();
        }
    }

    [Theory]
    [InlineData("8.8.8.8", true)]
    [InlineData("2606:4700::1111", true)]
    [InlineData("127.0.0.1", false)]
    [InlineData("10.96.0.1", false)]
    [InlineData("172.31.0.1", false)]
    [InlineData("192.168.1.1", false)]
    [InlineData("100.64.0.1", false)]
    [InlineData("169.254.169.254", false)]
    [InlineData("0.0.0.0", false)]
    [InlineData("255.255.255.255", false)]
    [InlineData("::1", false)]
    [InlineData("::", false)]
    [InlineData("fd00:ec2::254", false)]
    [InlineData("fe80::1", false)]
    [InlineData("::ffff:169.254.169.254", false)]
    [InlineData("64:ff9b::a9fe:a9fe", false)]
    [InlineData("2002:a9fe:a9fe::1", false)]
    public void Internal_addresses_are_not_public(string address, bool isPublic) =>
        Assert.Equal(isPublic, PublicAddress.IsPublic(IPAddress.Parse(address)));

    public void Dispose() => directory.Delete(recursive: true);

    Task<ShellResult> RestoreAsync(string from, params string[] flags) =>
        Shell.RunAsync(
            Binaries.Store,
            ["snapshot", "restore", from, $"--data-dir={At("data")}", .. flags],
            null,
            TimeSpan.FromSeconds(60),
            cancellationToken: Cancellation
        );
}
