using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.History;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>Tests the history commands of tenants for revisions that exist only in the cluster's backups.</summary>
[Tier2]
public sealed class TenantBackupHistoryTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("tenant-history-");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public async Task A_tenant_reads_and_reverts_only_its_own_history_from_backups()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token);
        await using var agent = StartAgent(cluster);
        var foreign = await cluster.Root.PutAsync("/role/old", "secret");
        await agent.WaitForRevisionAsync(foreign, Token);
        await cluster.Root.Kv.DeleteRangeAsync(
            new() { Key = ByteString.CopyFromUtf8("/role/old") },
            cancellationToken: Token
        );
        var (shop, role) = (await cluster.CreateTenantAsync("shop"), await cluster.CreateRoleTenantAsync("role"));
        foreach (var user in new[] { shop.User, role.User })
            await cluster.Root.Auth.UserGrantRoleAsync(
                new() { User = user, Role = "store:history" },
                cancellationToken: Token
            );
        var first = await shop.PutAsync("/a", "one");
        var roles = await role.PutAsync("/role/new", "mine");
        var second = await shop.PutAsync("/a", "two");
        var last = await cluster.Root.PutAsync("/a", "secret");
        await agent.WaitForRevisionAsync(last, Token);
        await cluster.Root.Invoker.EraseHistoryAsync(last);

        Assert.Equal("one\n", await RunAsync(shop, "show", "/a", $"--at={first}"));
        Assert.Contains("/a", await RunAsync(shop, "diff", "/", $"--since={first}"), StringComparison.Ordinal);
        await RunAsync(shop, "revert", $"{roles}", "--yes");
        await RunAsync(shop, "revert", $"{second}", "--yes");
        Assert.Equal(("one", "mine"), (await shop.GetAsync("/a"), await role.GetAsync("/role/new")));

        var (key, end) = (ByteString.CopyFromUtf8("/role/"), ByteString.CopyFromUtf8("/role0"));
        using var changes = role.History.Changes(
            new()
            {
                Key = key,
                RangeEnd = end,
                WithBackups = true,
            },
            cancellationToken: Token
        );
        var listed = await changes
            .ResponseStream.ReadAllAsync(Token)
            .SelectMany(each => each.Changes)
            .ToListAsync(Token);
        Assert.Equal(["/role/new"], listed.Select(change => change.Key.ToStringUtf8()));
        using var old = role.History.Content(
            new()
            {
                Key = key,
                RangeEnd = end,
                At = new() { Revision = foreign },
            },
            cancellationToken: Token
        );
        var rejected = await Assert.ThrowsAsync<RpcException>(() => old.ResponseStream.MoveNext(Token));
        Assert.Equal(StatusCode.OutOfRange, rejected.StatusCode);

        Assert.NotEqual(0, (await cluster.Root.History.BackupsAsync(new(), cancellationToken: Token)).LastFull.Bytes);
        var status = await shop.History.BackupsAsync(new(), cancellationToken: Token);
        Assert.Equal(
            new BackupInfo { TimeMs = status.LastFull.TimeMs, Revision = status.LastFull.Revision },
            status.LastFull
        );
        Assert.Equal("", status.Location);
    }

    AgentUnderTest StartAgent(TenantCluster cluster)
    {
        var password = Path.Combine(directory.FullName, "password");
        File.WriteAllText(password, TenantCluster.PasswordOf("root"));
        return new(
            cluster.Members[0].ClientUrl,
            directory.CreateSubdirectory("backups").FullName,
            Path.Combine(directory.FullName, "scratch"),
            "--user=root",
            $"--password-file={password}"
        );
    }

    static async Task<string> RunAsync(UserClient client, params string[] arguments) =>
        (await Shell.RunAsync(Binaries.Store, [.. arguments, .. client.Flags], null, TimeSpan.FromMinutes(2)))
            .Succeeded()
            .Output;
}
