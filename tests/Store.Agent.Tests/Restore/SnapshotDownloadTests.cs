using System.Net;
using LocalCluster;
using Microsoft.AspNetCore.Http;
using Store.Agent.Restore;
using Store.Agent.Targets;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>Somebody comes with a file of `etcdctl snapshot save` that lies elsewhere.</summary>
public sealed class SnapshotDownloadTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("snapshot-test-");

    static CancellationToken Cancelled => TestContext.Current.CancellationToken;

    string At(string name) => Path.Combine(folder.FullName, name);

    [Fact]
    public async Task A_member_begins_with_etcds_snapshot_at_a_URL()
    {
        await using (var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Cancelled))
        {
            foreach (var words in new[] { "put from etcd", $"snapshot save {At("etcd.db")}" })
                (
                    await Shell.RunAsync(
                        Binaries.Etcdctl,
                        [$"--endpoints={etcd[0].ClientUrl}", .. words.Split(' ')],
                        null,
                        TimeSpan.FromSeconds(30),
                        cancellationToken: Cancelled
                    )
                ).Succeeded();
        }
        await using var server = await PrivateServer.StartAsync(context =>
            context.Response.SendFileAsync(At("etcd.db"), context.RequestAborted)
        );
        var restored = await RestoreAsync($"{server.Url}etcd.db?signature=secret", $"--http-cacert={server.CaFile}");
        Assert.True(restored.ExitCode == 0, restored.ToString());
        Assert.Contains("1 rows", restored.Output, StringComparison.Ordinal);
        Assert.Equal(["data", "etcd.db"], folder.EnumerateFileSystemInfos().Select(entry => entry.Name).Order());
    }

    [Theory]
    [InlineData(200, "no database, but a page of some portal", "hash behind the snapshot is missing")]
    [InlineData(404, "", "there is no such file (404)")]
    [InlineData(403, "", "header Authorization")]
    [InlineData(302, "", "is not followed")]
    [InlineData(500, "", "answered with status 500")]
    public async Task What_is_wrong_with_it_is_said_in_one_line(int status, string body, string said)
    {
        await using var server = await PrivateServer.StartAsync(context =>
        {
            context.Response.StatusCode = status;
            return context.Response.WriteAsync(body, context.RequestAborted);
        });
        var restored = await RestoreAsync($"{server.Url}etcd.db?signature=secret", $"--http-cacert={server.CaFile}");
        Assert.Equal(1, restored.ExitCode);
        Assert.Contains(
            $"{server.Url}etcd.db",
            Assert.Single(restored.Error.Trim().Split('\n')),
            StringComparison.Ordinal
        );
        Assert.Contains(said, restored.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("secret", restored.Error, StringComparison.Ordinal);
        Assert.Empty(folder.EnumerateFileSystemInfos());
    }

    [Fact]
    public async Task A_password_lets_it_in_and_nobody_is_sent_to_a_neighbour()
    {
        var asked = 0;
        await using var server = await PrivateServer.StartAsync(context =>
        {
            asked++;
            context.Response.StatusCode = context.Request.Headers.Authorization == "Bearer me" ? 200 : 401;
            return context.Response.WriteAsync("content", context.RequestAborted);
        });
        File.WriteAllText(At("authorization"), "Bearer me\n");
        var sizes = new List<long>();
        var download = new SnapshotDownload(At("file"), sizes.Add);
        var options = new UrlOptions(At("authorization"), server.CaFile, PublicHostsOnly: false);
        await download.SaveAsync(server.Url, options, Cancelled);
        Assert.Equal("content", File.ReadAllText(At("file")));
        Assert.Equal(1, asked);
        var refused = await Assert.ThrowsAsync<BackupException>(() =>
            download.SaveAsync(server.Url, options with { PublicHostsOnly = true }, Cancelled)
        );
        Assert.Equal((BackupFailure.Denied, 1), (refused.Failure, asked));
    }

    [Fact]
    public async Task An_object_of_a_bucket_comes_in_pieces_and_whole()
    {
        using var bucket = new DirectoryTarget(folder.CreateSubdirectory("bucket").FullName);
        var content = new byte[20_000_001];
        new Random(1).NextBytes(content);
        await bucket.PutAsync("old/etcd.db", content, Cancelled);
        var sizes = new List<long>();
        var download = new SnapshotDownload(At("file"), sizes.Add);
        await download.SaveAsync(new LocationOptions.Folder(bucket.Location), "old/etcd.db", Cancelled);
        Assert.Equal(content, File.ReadAllBytes(At("file")));
        Assert.Equal([content.Length], sizes);
        var missing = await Assert.ThrowsAsync<BackupException>(() =>
            download.SaveAsync(new LocationOptions.Folder(bucket.Location), "old/etcd", Cancelled)
        );
        Assert.Contains("there is no object old/etcd", missing.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_volume_that_is_too_small_is_said_to_be_before_anything_is_written()
    {
        if (Environment.UserName != "root")
            Assert.Skip("only root can mount a small disk");
        var disk = folder.CreateSubdirectory("disk");
        File.WriteAllBytes(At("etcd.db"), new byte[1 << 20]);
        Shell.Run("mount", "-t", "tmpfs", "-o", "size=20m", "none", disk.FullName).Succeeded();
        try
        {
            var restored = await Shell.RunAsync(
                Binaries.Store,
                ["snapshot", "restore", At("etcd.db"), $"--data-dir={disk.FullName}/data"],
                null,
                TimeSpan.FromSeconds(30),
                cancellationToken: Cancelled
            );
            Assert.Contains("use a volume that is", restored.Error, StringComparison.Ordinal);
            Assert.Empty(disk.EnumerateFileSystemInfos());
        }
        finally
        {
            Shell.Run("umount", disk.FullName).Succeeded();
        }
    }

    /// <summary>The backups are unpacked there, and the state is made beside them.</summary>
    [Fact]
    public async Task Backups_are_restored_into_a_volume_of_their_own_size_and_it_is_said_what_is_missing()
    {
        if (Environment.UserName != "root")
            Assert.Skip("only root can mount a small disk");
        using var backups = new BackedUpMachine();
        backups.Machine.Put("key", "value");
        await backups.TakeFullAsync(Cancelled);
        var disk = folder.CreateSubdirectory("disk");
        Shell.Run("mount", "-t", "tmpfs", "-o", "size=20m", "none", disk.FullName).Succeeded();
        try
        {
            var restored = await Shell.RunAsync(
                Binaries.Store,
                ["snapshot", "restore", "--from", backups.Target.Location, $"--data-dir={disk.FullName}/data"],
                null,
                TimeSpan.FromSeconds(30),
                cancellationToken: Cancelled
            );
            Assert.Contains("MiB larger at least", restored.Error, StringComparison.Ordinal);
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
    public void Addresses_that_lead_inside_are_no_public_ones(string address, bool isPublic) =>
        Assert.Equal(isPublic, PublicAddress.Is(IPAddress.Parse(address)));

    public void Dispose() => folder.Delete(recursive: true);

    Task<ShellResult> RestoreAsync(string from, params string[] flags) =>
        Shell.RunAsync(
            Binaries.Store,
            ["snapshot", "restore", from, $"--data-dir={At("data")}", .. flags],
            null,
            TimeSpan.FromSeconds(60),
            cancellationToken: Cancelled
        );
}
