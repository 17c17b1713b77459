using Store.Backup.Catalog;
using Store.Backup.Targets;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// The contract tests for backup targets that are accessed over the network and have credentials and quotas.
/// </summary>
public abstract class ObjectServerContract : TargetContract
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private protected abstract Task<IObjectServer> StartAsync();

    protected override async Task UsingAsync(Func<IBackupTarget, Task> test)
    {
        await using var server = await StartAsync();
        using var target = server.Location().Open();
        await test(target);
    }

    [Fact]
    public async Task Invalid_credentials_are_reported_and_new_ones_are_used_without_a_restart()
    {
        await using var server = await StartAsync();
        using var target = server.Location().Open();
        server.SetCredentials(valid: false);
        Assert.Equal(BackupFailure.Denied, (await FailAsync(target)).Failure);
        server.SetCredentials(valid: true);
        await target.PutAsync("a", new byte[1], Cancellation);
        server.RemoveCredentials();
        Assert.Equal(BackupFailure.Misconfigured, (await FailAsync(target)).Failure);
        server.SetCredentials(valid: true);
        await target.PutAsync("a", new byte[1], Cancellation);
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_missing_bucket_is_distinguished_from_an_unreachable_server()
    {
        await using var server = await StartAsync();
        using var missing = server.MissingLocation.Open();
        Assert.Equal(
            BackupFailure.Misconfigured,
            (await Assert.ThrowsAsync<BackupException>(() => missing.GetAsync("a", int.MaxValue, Cancellation))).Failure
        );
        Assert.Equal(BackupFailure.Misconfigured, (await FailAsync(missing)).Failure);
        using var unreachable = server.Location(new("http://127.0.0.1:1")).Open();
        Assert.Equal(
            BackupFailure.Unreachable,
            (
                await Assert.ThrowsAsync<BackupException>(() => unreachable.GetAsync("a", int.MaxValue, Cancellation))
            ).Failure
        );
    }

    [Fact]
    [Soak(Shard.Backups)]
    public async Task A_listing_with_several_pages_is_complete()
    {
        await using var server = await StartAsync();
        using var target = server.OpenWithPageSize(3);
        for (var i = 0; i < 8; i++)
            await target.PutAsync($"many/{i}", new byte[1], Cancellation);
        Assert.Equal(
            Enumerable.Range(0, 8).Select(i => $"many/{i}"),
            (await target.ListAsync("many/", Cancellation)).Select(stored => stored.Name).Order(StringComparer.Ordinal)
        );
        Assert.Equal(7, (await target.ListAsync("many/", "many/0", Cancellation)).Count);
        for (var i = 0; i < 4; i++)
            await target.PutAsync($"other-{i}/a", new byte[1], Cancellation);
        Assert.Equal(5, (await target.ListDirectoriesAsync("", Cancellation)).Count);
    }

    /// <summary>Existing objects can still be read, and they can be deleted to free space.</summary>
    [Fact]
    public async Task Full_storage_is_reported_as_such()
    {
        await using var server = await StartAsync();
        await using var proxy = await StorageFullProxy.StartAsync(server);
        using var target = server.Location(proxy.Url).Open();
        await target.PutAsync("a", new byte[1], Cancellation);
        foreach (var rejection in new[] { server.StorageFullResponse, new(507, "") })
        {
            proxy.Rejection = rejection;
            Assert.Equal(BackupFailure.Full, (await FailAsync(target)).Failure);
            Assert.Equal(
                BackupFailure.Full,
                (
                    await Assert.ThrowsAsync<BackupException>(() => target.PutNewAsync("b", new byte[1], Cancellation))
                ).Failure
            );
            Assert.Equal(["a"], (await target.ListAsync("", Cancellation)).Select(stored => stored.Name));
            Assert.Single((await target.GetAsync("a", int.MaxValue, Cancellation))!);
        }
        // An error from a gateway in front of the server may be transient.
        proxy.Rejection = new(502, "<html><body>Bad Gateway");
        Assert.Equal(BackupFailure.Unreachable, (await FailAsync(target)).Failure);
        await target.DeleteAsync("a", Cancellation);
        proxy.Rejection = null;
        await target.PutAsync("a", new byte[1], Cancellation);
    }

    /// <summary>
    /// On average, every fifth connection fails with one of five fault types. Failed backups must be retried, and every
    /// listed backup must be restorable.
    /// </summary>
    [Fact]
    public async Task Backups_taken_over_an_unreliable_network_can_be_restored()
    {
        var seed = Seeds.One();
        TestContext.Current.SendDiagnosticMessage($"seed {seed}");
        await using var server = await StartAsync();
        await using var proxy = new UnreliableProxy(server.Url, seed) { FaultRate = 0.2 };
        using var direct = server.Location().Open();
        using var backups = new BackedUpMachine(target: server.Location(proxy.Url).Open());
        var failed = 0;
        // The number of connections depends on the host, so continue until enough faults have occurred.
        for (var i = 0; i < MergePolicy.RunLength + 5 || (proxy.Faults <= 10 && i < 500); i++)
        {
            backups.Machine.Put($"key-{i % 7}", $"{seed} {i}");
            try
            {
                await backups.TakeNextAsync(Cancellation);
                await backups.MergeAsync(Cancellation);
            }
            catch (BackupException e)
            {
                Assert.Equal(BackupFailure.Unreachable, e.Failure);
                failed++;
            }
        }
        Assert.True(proxy.Faults > 10, $"{proxy.Faults} faults, {failed} failures");

        proxy.FaultRate = 0;
        backups.Connect(direct);
        await backups.TakeNextAsync(Cancellation);
        foreach (var manifest in (await backups.Catalog.ReadAsync("", Cancellation)).Backups)
        {
            var restored = await backups.RestoreAsync(new RecoveryTarget.Revision(manifest.To), Cancellation);
            Assert.Equal(backups.Machine.Dump(manifest.To), restored.Dump());
        }
    }

    static Task<BackupException> FailAsync(IBackupTarget target) =>
        Assert.ThrowsAsync<BackupException>(() => target.PutAsync("a", new byte[1], Cancellation));
}

[Tier2]
public sealed class S3TargetTests : ObjectServerContract
{
    private protected override async Task<IObjectServer> StartAsync() =>
        await S3Server.StartAsync(TestContext.Current.CancellationToken);
}

[Tier2]
public sealed class MinioTargetTests(LocalMinio minio) : ObjectServerContract
{
    private protected override async Task<IObjectServer> StartAsync() =>
        await S3Server.StartAsync(await minio.UrlAsync(), TestContext.Current.CancellationToken);
}

[Tier2]
public sealed class AzureTargetTests(Azurite azurite) : ObjectServerContract
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    private protected override async Task<IObjectServer> StartAsync() =>
        await AzureServer.StartAsync(azurite, Cancellation);

    [Fact]
    public async Task A_shared_access_signature_grants_access_and_a_read_only_one_is_denied_uploads()
    {
        await using var server = await AzureServer.StartAsync(azurite, Cancellation);
        string ConnectionString(string signature) =>
            $"BlobEndpoint={server.Url}{Azurite.Account};SharedAccessSignature={signature}";
        server.ReplaceCredential("connection-string", ConnectionString(server.CreateSignature()));
        using var target = (server.Location() with { Account = null, Endpoint = null }).Open();
        await target.PutAsync("a", new byte[1], Cancellation);
        Assert.Single(await target.ListAsync("", Cancellation));
        server.ReplaceCredential("connection-string", ConnectionString(server.CreateSignature(readOnly: true)));
        Assert.Equal(
            BackupFailure.Denied,
            (await Assert.ThrowsAsync<BackupException>(() => target.PutAsync("a", new byte[2], Cancellation))).Failure
        );
        Assert.Single((await target.GetAsync("a", int.MaxValue, Cancellation))!);
    }

    [Fact]
    public async Task A_connection_string_provides_the_account_the_key_and_the_endpoint()
    {
        await using var server = await AzureServer.StartAsync(azurite, Cancellation);
        server.ReplaceCredential(
            "connection-string",
            $"AccountName={Azurite.Account};AccountKey={Azurite.Key};BlobEndpoint={server.Url}{Azurite.Account}"
        );
        using var target = (server.Location() with { Account = null, Endpoint = null }).Open();
        await target.PutAsync("a", new byte[1], Cancellation);
        Assert.Single(await target.ListAsync("", Cancellation));
        using var conflicting = server.Location().Open();
        Assert.Contains(
            "omit --azure-account",
            (await Assert.ThrowsAsync<BackupException>(() => conflicting.ListAsync("", Cancellation))).Message,
            StringComparison.Ordinal
        );
        server.ReplaceCredential("connection-string", "invalid");
        Assert.Equal(
            BackupFailure.Misconfigured,
            (await Assert.ThrowsAsync<BackupException>(() => target.ListAsync("", Cancellation))).Failure
        );
    }
}
