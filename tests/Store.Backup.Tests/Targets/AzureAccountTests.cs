using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests Azure accounts with a hierarchical namespace, an immutability policy or versioning.</summary>
[Tier2]
public sealed class AzureAccountTests : TargetContract
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    protected override async Task UsingAsync(Func<IBackupTarget, Task> test)
    {
        await using var server = await AzureAccountServer.StartAsync(isHierarchical: true);
        using var target = server.Open();
        await test(target);
    }

    [Fact]
    public async Task Directories_are_not_objects_and_are_deleted_with_their_last_blob()
    {
        await using var server = await AzureAccountServer.StartAsync(isHierarchical: true);
        using var target = server.Open();
        await PutAsync(target, "old", "set/a/1", "set/a/2", "set/b/1");
        Assert.Equal(["set/a/1", "set/a/2", "set/b/1"], NamesOf(await target.ListAsync("", Cancellation)));
        Assert.Equal(["a", "b"], await target.ListDirectoriesAsync("set/", Cancellation));
        Assert.Null(await target.GetAsync("set/a", int.MaxValue, Cancellation));
        await target.DeleteAsync("set/a", Cancellation);

        // A missing directory is no evidence of a flat namespace.
        await target.DeleteAsync("missing/1", Cancellation);
        await target.DeleteAsync("set/a/1", Cancellation);
        await target.DeleteAsync("set/b/1", Cancellation);
        Assert.Equal(["orders", "orders/set", "orders/set/a", "orders/set/a/2"], server.Names);
        await target.DeleteAsync("set/a/2", Cancellation);
        Assert.Equal(["orders"], server.Names);
    }

    [Fact]
    public async Task In_a_flat_namespace_a_deletion_is_one_request_and_affects_one_blob()
    {
        await using var server = await AzureAccountServer.StartAsync();
        using var target = server.Open();
        await PutAsync(target, "", "a", "a/1", "a/2");
        await target.DeleteAsync("a/1", Cancellation);
        server.Requests.Clear();
        await target.DeleteAsync("a/2", Cancellation);
        Assert.Single(server.Requests);
        Assert.Equal(["orders/a"], server.Names);
    }

    [Theory]
    [InlineData("BlobImmutableDueToPolicy")]
    [InlineData("BlobImmutableDueToLegalHold")]
    public async Task An_immutable_blob_is_reported_as_locked(string code)
    {
        await using var server = await AzureAccountServer.StartAsync();
        using var target = server.Open();
        server.Lock = code;
        Assert.True(await target.PutNewAsync("a", Bytes("1"), Cancellation));
        Assert.False(await target.PutNewAsync("a", Bytes("2"), Cancellation));
        BackupException[] failures =
        [
            await Assert.ThrowsAsync<BackupException>(() => target.PutAsync("a", Bytes("2"), Cancellation)),
            await Assert.ThrowsAsync<BackupException>(() => target.DeleteAsync("a", Cancellation)),
        ];
        Assert.All(failures, e => Assert.Equal((BackupFailure.Denied, true), (e.Failure, e.IsLocked)));
    }

    [Fact]
    public async Task A_listing_after_a_name_does_not_transfer_earlier_names()
    {
        await using var server = await AzureAccountServer.StartAsync();
        using var target = server.Open();
        await PutAsync(target, "", "log/1", "log/2", "log/3", "log/4");
        Assert.Equal(["log/4"], NamesOf(await target.ListAsync("log/", "log/3", Cancellation)));
        Assert.Equal(2, server.Listed);
    }

    [Fact]
    public async Task The_container_can_be_read_as_it_was_at_a_time()
    {
        await using var server = await AzureAccountServer.StartAsync();
        using var target = server.Open();
        await PutAsync(target, "first", "set/replaced");
        await PutAsync(target, "old", "set/deleted", "set/replaced");
        using var past = new PastTarget(server.Open(), server.Time.GetUtcNow().AddMilliseconds(1));
        server.Time.Advance(TimeSpan.FromMilliseconds(2));
        await target.DeleteAsync("set/deleted", Cancellation);
        await PutAsync(target, "new", "set/replaced", "added/a");

        Assert.Equal(Bytes("old"), await past.GetAsync("set/replaced", int.MaxValue, Cancellation));
        Assert.Equal(Bytes("ld"), await past.GetAsync("set/deleted", from: 1, bytes: 9, Cancellation));
        Assert.Equal(Bytes(""), await past.GetAsync("set/deleted", from: 3, bytes: 9, Cancellation));
        Assert.Equal(["set/deleted", "set/replaced"], NamesOf(await past.ListAsync("", Cancellation)));
        Assert.Equal(["set"], await past.ListDirectoriesAsync("", Cancellation));
    }

    [Fact]
    public async Task An_account_without_versions_has_no_past()
    {
        await using var server = await AzureAccountServer.StartAsync(isHierarchical: true);
        using var target = server.Open();
        await PutAsync(target, "", "set/a");
        using var past = new PastTarget(server.Open(), server.Time.GetUtcNow().AddSeconds(1));
        var failure = await Assert.ThrowsAsync<BackupException>(() => past.ListAsync("", Cancellation));
        Assert.Contains("requires versioning", failure.Message, StringComparison.Ordinal);
        Assert.Null(await target.FindHiddenVersionAsync(Cancellation));
    }

    static async Task PutAsync(AzureTarget target, string content, params string[] names)
    {
        foreach (var name in names)
            await target.PutAsync(name, Bytes(content), Cancellation);
    }

    static IEnumerable<string> NamesOf(IEnumerable<StoredObject> objects) =>
        objects.Select(stored => stored.Name).Order(StringComparer.Ordinal);
}
