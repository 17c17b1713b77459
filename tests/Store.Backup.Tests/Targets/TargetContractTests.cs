using System.Text;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>The contract that every backup target must satisfy.</summary>
public abstract class TargetContract
{
    protected static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    protected abstract Task UsingAsync(Func<IBackupTarget, Task> test);

    [Fact]
    public Task A_stored_object_can_be_read_listed_and_deleted() =>
        UsingAsync(async target =>
        {
            var cancellationToken = TestContext.Current.CancellationToken;
            Assert.Null(await target.GetAsync("a/b/c", int.MaxValue, cancellationToken));
            Assert.Empty(await target.ListAsync("", cancellationToken));
            await target.PutAsync("a/b/c", Bytes("1"), cancellationToken);
            await target.PutAsync("a/b/c", Bytes("22"), cancellationToken);
            await target.PutAsync("a/bc", Array.Empty<byte>(), cancellationToken);
            await target.PutAsync("b", new byte[3_000_000], cancellationToken);
            Assert.Equal(
                "22",
                Encoding.UTF8.GetString((await target.GetAsync("a/b/c", int.MaxValue, cancellationToken))!)
            );
            Assert.Empty((await target.GetAsync("a/bc", int.MaxValue, cancellationToken))!);
            Assert.Equal(3_000_000, (await target.GetAsync("b", int.MaxValue, cancellationToken))!.Length);
            Assert.Equal(
                ["a/b/c 2", "a/bc 0"],
                (await target.ListAsync("a/b", cancellationToken))
                    .Select(stored => $"{stored.Name} {stored.Bytes}")
                    .Order(StringComparer.Ordinal)
            );
            Assert.Equal(["a/b/c"], (await target.ListAsync("a/b/", cancellationToken)).Select(stored => stored.Name));
            Assert.All(await target.ListAsync("", cancellationToken), stored =>
                Assert.InRange(
                    stored.Modified,
                    DateTimeOffset.UtcNow.AddMinutes(-5),
                    DateTimeOffset.UtcNow.AddMinutes(5)
                )
            );
            await target.DeleteAsync("a/b/c", cancellationToken);
            await target.DeleteAsync("a/b/c", cancellationToken);
            Assert.Null(await target.GetAsync("a/b/c", int.MaxValue, cancellationToken));
        });

    [Fact]
    public Task A_listing_can_start_after_a_name_or_return_directories() =>
        UsingAsync(async target =>
        {
            var cancellationToken = TestContext.Current.CancellationToken;
            string[] names = ["a-b/1", "a/1/x", "a/2/x", "a/2/y", "a/3", "a0", "b/1"];
            foreach (var name in names.Append("gone/deep/1"))
                await target.PutAsync(name, Bytes("1"), cancellationToken);
            await target.DeleteAsync("gone/deep/1", cancellationToken);
            foreach (var prefix in new[] { "", "a", "a/", "a/2/", "none/" })
            {
                foreach (var after in new[] { "", "a", "a/2", "a/2/", "a/2/x", "a/3", "z" })
                    Assert.Equal(
                        names.Where(name =>
                            name.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(name, after) > 0
                        ),
                        (await target.ListAsync(prefix, after, cancellationToken))
                            .Select(stored => stored.Name)
                            .Order(StringComparer.Ordinal)
                    );
            }
            Assert.Equal(
                ["a", "a-b", "b"],
                (await target.ListDirectoriesAsync("", cancellationToken)).Order(StringComparer.Ordinal)
            );
            Assert.Equal(
                ["1", "2"],
                (await target.ListDirectoriesAsync("a/", cancellationToken)).Order(StringComparer.Ordinal)
            );
            Assert.Empty(await target.ListDirectoriesAsync("none/", cancellationToken));
        });

    [Fact]
    public Task A_range_ends_with_the_object() =>
        UsingAsync(async target =>
        {
            var cancellationToken = TestContext.Current.CancellationToken;
            await target.PutAsync("a/b", Bytes("0123456789"), cancellationToken);
            Assert.Equal(Bytes("234"), await target.GetAsync("a/b", from: 2, bytes: 3, cancellationToken));
            Assert.Equal(Bytes("89"), await target.GetAsync("a/b", from: 8, bytes: 100, cancellationToken));
            Assert.Equal(Bytes(""), await target.GetAsync("a/b", from: 20, bytes: 1, cancellationToken));
            Assert.Null(await target.GetAsync("a/c", from: 0, bytes: 1, cancellationToken));
        });

    [Fact]
    public Task Exactly_one_of_several_concurrent_creates_of_an_object_succeeds() =>
        UsingAsync(async target =>
        {
            var cancellationToken = TestContext.Current.CancellationToken;
            var created = await Task.WhenAll(
                Enumerable
                    .Range(0, 8)
                    .Select(async i =>
                    {
                        try
                        {
                            return await target.PutNewAsync("a/new", Bytes($"{i}"), cancellationToken);
                        }
                        catch (BackupException)
                        {
                            // A server may reject concurrent conditional writes with an error.
                            return false;
                        }
                    })
            );
            Assert.Single(created, true);
            Assert.Equal(
                $"{Array.IndexOf(created, true)}",
                Encoding.UTF8.GetString((await target.GetAsync("a/new", int.MaxValue, cancellationToken))!)
            );
            Assert.Equal(["a/new"], (await target.ListAsync("", cancellationToken)).Select(stored => stored.Name));
        });
}

[Tier2]
public sealed class DirectoryTargetTests : TargetContract
{
    protected override async Task UsingAsync(Func<IBackupTarget, Task> test)
    {
        var directory = Directory.CreateTempSubdirectory("target-test-");
        using var target = new DirectoryTarget(directory.FullName);
        await test(target);
        directory.Delete(recursive: true);
    }

    [Fact]
    public Task Concurrent_deletions_of_the_last_objects_in_a_directory_succeed() =>
        UsingAsync(async target =>
        {
            var token = TestContext.Current.CancellationToken;
            for (var round = 0; round < 300; round++)
            {
                string[] names = [$"{round}/a", $"{round}/b"];
                Directory.CreateDirectory(Path.Combine(target.Location, $"{round}"));
                foreach (var name in names)
                    await File.WriteAllTextAsync(Path.Combine(target.Location, name), "", token);
                await Task.WhenAll(names.Concat(names).Select(name => target.DeleteAsync(name, token)));
            }
            Assert.Empty(Directory.GetFileSystemEntries(target.Location));
        });

    [Fact]
    public async Task A_full_disk_is_reported_as_such()
    {
        Prerequisite.RequireRoot("Mounting a file system");
        var directory = Directory.CreateTempSubdirectory("target-test-");
        Shell.Run("mount", "-t", "tmpfs", "-o", "size=64k", "none", directory.FullName).Succeeded();
        try
        {
            using var target = new DirectoryTarget(directory.FullName);
            var failure = await Assert.ThrowsAsync<BackupException>(() =>
                target.PutAsync("a/b", new byte[1 << 20], TestContext.Current.CancellationToken)
            );
            Assert.Equal(BackupFailure.Full, failure.Failure);
            await target.PutAsync("a/c", new byte[1000], TestContext.Current.CancellationToken);
        }
        finally
        {
            Shell.Run("umount", directory.FullName).Succeeded();
            directory.Delete();
        }
    }

    /// <summary>The race window is short, so the test repeats the race many times.</summary>
    [Fact]
    public Task Exactly_one_concurrent_create_succeeds_in_every_round() =>
        UsingAsync(async target =>
        {
            for (var round = 0; round < 50; round++)
            {
                var created = await Task.WhenAll(
                    Enumerable
                        .Range(0, 4)
                        .Select(i =>
                            target.PutNewAsync($"a/new-{round}", Bytes($"{i}"), TestContext.Current.CancellationToken)
                        )
                );
                Assert.Single(created, true);
                Assert.Equal(
                    $"{Array.IndexOf(created, true)}",
                    Encoding.UTF8.GetString(
                        (await target.GetAsync($"a/new-{round}", int.MaxValue, TestContext.Current.CancellationToken))!
                    )
                );
            }
        });

    [Fact]
    public Task A_range_is_read_from_a_file_that_does_not_fit_in_memory() =>
        UsingAsync(async target =>
        {
            const long Offset = 3L << 30;
            var cancellationToken = TestContext.Current.CancellationToken;
            using (var sparse = File.OpenHandle(Path.Combine(target.Location, "a"), FileMode.Create, FileAccess.Write))
                await RandomAccess.WriteAsync(sparse, Bytes("end"), Offset, cancellationToken);
            Assert.Equal(Bytes("end"), await target.GetAsync("a", Offset, bytes: 10, cancellationToken));
        });

    [Fact]
    public async Task A_missing_backup_directory_is_not_created()
    {
        using var target = new DirectoryTarget("/nowhere/backups");
        var failure = await Assert.ThrowsAsync<BackupException>(() =>
            target.PutAsync("a", new byte[1], TestContext.Current.CancellationToken)
        );
        Assert.Equal((BackupFailure.Unreachable, false), (failure.Failure, Directory.Exists("/nowhere")));
    }
}
