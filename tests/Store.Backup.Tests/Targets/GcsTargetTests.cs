using Xunit;

namespace Store.Backup.Tests;

[Tier2]
public sealed class GcsTargetTests : ObjectServerContract
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private protected override async Task<IObjectServer> StartAsync() => await GcsServer.StartAsync();

    [Fact]
    public async Task An_upload_that_is_corrupted_in_transit_is_repeated()
    {
        await using var server = await GcsServer.StartAsync();
        using var target = server.Location().Open();
        server.UploadsToCorrupt = 1;
        Assert.True(await target.PutNewAsync("a", Bytes("0123456789"), Cancellation));
        Assert.Equal(Bytes("0123456789"), await target.GetAsync("a", int.MaxValue, Cancellation));
    }

    [Fact]
    public async Task Ranges_and_listings_are_selected_by_the_server()
    {
        await using var server = await GcsServer.StartAsync();
        using var target = server.OpenWithPageSize(2);
        foreach (var name in (string[])["a/", "a/1", "a/2", "a/3", "a/4 &?#%", "b/c/1", "d"])
            await target.PutAsync(name, Bytes("0123"), Cancellation);
        Assert.Equal(Bytes("12"), await target.GetAsync("a/4 &?#%", from: 1, bytes: 2, Cancellation));
        Assert.Equal(Bytes("3"), await target.GetAsync("d", from: 3, bytes: 2, Cancellation));
        Assert.Equal(Bytes(""), await target.GetAsync("d", from: 4, bytes: 2, Cancellation));
        Assert.Equal(4, (await target.ListAsync("a/", Cancellation)).Count);
        Assert.Equal(["a", "b"], await target.ListDirectoriesAsync("", Cancellation));

        server.Requests.Clear();
        Assert.Equal("a/4 &?#%", Assert.Single(await target.ListAsync("a/", "a/3", Cancellation)).Name);
        Assert.Single(server.Requests);
    }

    [Fact]
    public async Task A_missing_bucket_is_neither_empty_nor_a_missing_object()
    {
        await using var server = await GcsServer.StartAsync();
        using var target = server.MissingLocation.Open();
        BackupException[] failures =
        [
            await Assert.ThrowsAsync<BackupException>(() => target.GetAsync("a", int.MaxValue, Cancellation)),
            await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", Cancellation)),
            await Assert.ThrowsAsync<BackupException>(() => target.DeleteAsync("a", Cancellation)),
        ];
        Assert.All(failures, failure => Assert.Equal(BackupFailure.Misconfigured, failure.Failure));
    }

    [Theory]
    [InlineData("RetentionPolicyNotMet", true)]
    [InlineData("ObjectUnderActiveHold", true)]
    [InlineData("AccessDenied", false)]
    public async Task A_retained_object_is_distinguished_from_a_missing_permission(string code, bool isLocked)
    {
        await using var server = await GcsServer.StartAsync();
        using var target = server.Location().Open();
        server.Lock = code;
        Assert.True(await target.PutNewAsync("a", Bytes("1"), Cancellation));
        Assert.False(await target.PutNewAsync("a", Bytes("2"), Cancellation));
        BackupException[] failures =
        [
            await Assert.ThrowsAsync<BackupException>(() => target.PutAsync("a", Bytes("2"), Cancellation)),
            await Assert.ThrowsAsync<BackupException>(() => target.DeleteAsync("a", Cancellation)),
        ];
        Assert.All(failures, e => Assert.Equal((BackupFailure.Denied, isLocked), (e.Failure, e.IsLocked)));
    }

    [Fact]
    public async Task The_bucket_can_be_read_as_it_was_at_a_time()
    {
        await using var server = await GcsServer.StartAsync();
        using var target = server.Location().Open();
        foreach (var name in (string[])["expired/a", "set/deleted", "set/replaced"])
            await target.PutAsync(name, Bytes("old"), Cancellation);
        await target.DeleteAsync("expired/a", Cancellation);
        var time = server.Time.GetUtcNow().AddSeconds(1);
        server.Time.Advance(TimeSpan.FromSeconds(2));
        await target.DeleteAsync("set/deleted", Cancellation);
        await target.PutAsync("set/replaced", Bytes("new"), Cancellation);
        await target.PutAsync("set/added", Bytes("new"), Cancellation);

        using var past = (server.Location() with { AsOf = time }).Open();
        Assert.Equal(Bytes("old"), await past.GetAsync("set/replaced", int.MaxValue, Cancellation));
        Assert.Equal(Bytes("ld"), await past.GetAsync("set/deleted", from: 1, bytes: 9, Cancellation));
        Assert.Equal(
            ["set/deleted", "set/replaced"],
            (await past.ListAsync("", Cancellation)).Select(each => each.Name)
        );
        Assert.Equal(["set"], await past.ListDirectoriesAsync("", Cancellation));
    }

    [Fact]
    public async Task Reading_the_past_requires_versioning_but_no_access_to_the_settings_of_the_bucket()
    {
        await using var server = await GcsServer.StartAsync();
        using var past = (server.Location() with { AsOf = server.Time.GetUtcNow() }).Open();
        server.Settings = Reply.Json(200, new { });
        var failure = await Assert.ThrowsAsync<BackupException>(() => past.ListAsync("", Cancellation));
        Assert.Contains("requires versioning", failure.Message, StringComparison.Ordinal);
        server.Settings = new(403, []);
        Assert.Empty(await past.ListAsync("", Cancellation));
    }
}
