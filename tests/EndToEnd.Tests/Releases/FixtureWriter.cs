using System.Security.Cryptography;
using Google.Protobuf;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;

namespace EndToEnd.Tests;

/// <summary>Runs a primary and its standby through every feature that writes data, and keeps their files.</summary>
sealed class FixtureWriter(Fixture fixture, MemberProcess primary, MemberProcess standby)
{
    /// <summary>Long enough that no lease expires while a test reads the fixture.</summary>
    const long LeaseSeconds = 86_400;

    UserClient root = null!;

    public static async Task WriteAsync(Fixture fixture)
    {
        var sites = Fixture.CreateSites();
        await using LoopbackCluster a = sites[0],
            b = sites[1];
        await new FixtureWriter(fixture, a[0], b[0]).RunAsync();
    }

    async Task RunAsync()
    {
        standby.Start();
        primary.Start();
        await primary.WaitUntilReadyAsync(default);
        await EnableAuthAsync();
        using var connection = root = await ConnectAsync("root");
        await WriteKeysAsync();
        await WriteUsersAsync();
        await WriteTenantsAsync();
        await BackUpAsync();
        await using var source = await TenantCluster.StartAsync(1, tls: false, default);
        await BeginMoveAsync(source);
        var revision = await root.PutAsync("last");
        await Fixture.UntilAsync(standby, status => status.Header.Revision == revision);
        await File.WriteAllTextAsync(fixture.SiteContent, await ClusterContent.ReadAsync(primary));
        foreach (var (site, member) in new[] { primary, standby }.Index())
        {
            await member.StopAsync();
            // RocksDB's own log describes the machine.
            Array.ForEach(Directory.GetFiles(member.DataDirectory, "LOG*", SearchOption.AllDirectories), File.Delete);
            Directory.Move(member.DataDirectory, fixture.DataDirectory(site));
        }
    }

    async Task EnableAuthAsync()
    {
        await new ReplicationService.ReplicationServiceClient(primary.Channel).UntilAsync(
            status => status.Role == ClusterRole.Primary,
            default
        );
        var auth = new Auth.AuthClient(primary.Channel);
        await auth.UserAddAsync(new() { Name = "root", Password = TenantCluster.PasswordOf("root") });
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" });
        await auth.AuthEnableAsync(new());
    }

    async Task WriteKeysAsync()
    {
        await root.PutAsync("compacted", "1");
        await root.Kv.CompactAsync(new() { Revision = await root.PutAsync("compacted", "2"), Physical = true });
        await root.PutAsync("large", new string('x', 100_000));
        await root.PutAsync("leased", "1", await GrantAsync(root));
        var revoked = await GrantAsync(root);
        await root.PutAsync("revoked", "1", revoked);
        await root.Leases.LeaseRevokeAsync(new() { ID = revoked });
        var beforeDeletion = await root.PutAsync("restored", "1");
        await root.Kv.DeleteRangeAsync(new() { Key = Text("restored") });
        await StoreAsync("restore", "restored", $"--at={beforeDeletion}", "--yes");
        // A deletion of this many keys is applied in slices.
        foreach (var numbers in Enumerable.Range(0, 2_100).Chunk(100))
            await root.Kv.TxnAsync(
                new()
                {
                    Success = { numbers.Select(n => new RequestOp { RequestPut = new() { Key = Text($"many/{n}") } }) },
                }
            );
        await root.Kv.DeleteRangeAsync(new() { Key = Text("many/"), RangeEnd = Text("many0") });
    }

    async Task WriteUsersAsync()
    {
        await root.Auth.RoleAddAsync(new() { Name = "reader" });
        var permission = new Permission { Key = Text("a"), RangeEnd = Text("m") };
        await root.Auth.RoleGrantPermissionAsync(new() { Name = "reader", Perm = permission });
        await root.Auth.UserAddAsync(
            new()
            {
                Name = "certificate",
                Options = new() { NoPassword = true },
            }
        );
        await root.Auth.UserGrantRoleAsync(new() { User = "certificate", Role = "reader" });
        await root.Auth.UserAddAsync(new() { Name = "deleted", Password = "1" });
        await root.Auth.UserChangePasswordAsync(new() { Name = "deleted", Password = "2" });
        await root.Auth.UserDeleteAsync(new() { Name = "deleted" });
    }

    async Task WriteTenantsAsync()
    {
        foreach (var name in new[] { "shop", "suspended", "removed" })
        {
            await root.Auth.UserAddAsync(new() { Name = name, Password = TenantCluster.PasswordOf(name) });
            var limits = new TenantLimits { QuotaBytes = 64 << 20 };
            await root.Tenants.CreateAsync(
                new()
                {
                    Name = name,
                    Users = { name },
                    Limits = limits,
                }
            );
            using var tenant = await ConnectAsync(name);
            await tenant.PutAsync("/leased", name, await GrantAsync(tenant));
            await tenant.Kv.CompactAsync(new() { Revision = await tenant.PutAsync("/title", name) });
        }
        using var shop = await ConnectAsync("shop");
        var good = await shop.PutAsync("/title", "good");
        await shop.PutAsync("/title", "bad");
        await StoreAsync("tenant", "restore", "shop", $"--at={good}", "--yes");
        await StoreAsync("tenant", "suspend", "suspended");
        await StoreAsync("tenant", "delete", "removed", "--yes");
    }

    /// <summary>Takes an encrypted full backup, several incremental backups and a snapshot.</summary>
    async Task BackUpAsync()
    {
        await File.WriteAllTextAsync(fixture.BackupKey, RandomNumberGenerator.GetHexString(64));
        string[] flags = [root.Flags[1], $"--encryption-key-file={fixture.BackupKey}", "--incremental-interval=200ms"];
        await using var agent = new BackupAgent(primary, fixture.Backups, flags);
        for (var count = 0; count < 4; count++)
            await agent.WaitUntilBackedUpAsync(await root.PutAsync("counter", $"{count}"));
        (
            await Etcdctl.RunAsync("3.5", primary.Endpoint, [root.Flags[1], "snapshot", "save", fixture.Snapshot])
        ).Succeeded();
        await File.WriteAllTextAsync(fixture.BackupContent, await ClusterContent.ReadAsync(primary));
    }

    async Task BeginMoveAsync(TenantCluster source)
    {
        await (await source.CreateTenantAsync("moving")).PutAsync("/title", "moving");
        var links = new ReplicationService.ReplicationServiceClient(root.Invoker);
        await links.FollowAsync(new() { Tenant = "moving", Source = source.AsSource("moving") });
        await links.UntilAsync(status => status.Tenants is [{ Link.Stage: LinkStage.Following }], default);
    }

    Task<UserClient> ConnectAsync(string user) => UserClient.ConnectAsync(primary, user, certificates: null, default);

    async Task StoreAsync(params string[] arguments) =>
        (await Shell.RunAsync(primary.Program, [.. arguments, .. root.Flags], null, Wait.DefaultTimeout)).Succeeded();

    static async Task<long> GrantAsync(UserClient client) =>
        (await client.Leases.LeaseGrantAsync(new() { TTL = LeaseSeconds })).ID;

    static ByteString Text(string text) => ByteString.CopyFromUtf8(text);
}
