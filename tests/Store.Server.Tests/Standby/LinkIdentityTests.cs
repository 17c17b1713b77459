using System.Security.Cryptography;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Replication;
using Store.State.Links;
using Xunit;
using static Store.Protocol.Replication.ReplicationSource;
using static Store.Server.Tests.Sites;

namespace Store.Server.Tests;

[Tier2]
public sealed class LinkIdentityTests
{
    [Fact]
    public async Task The_key_of_the_sites_allows_only_replication_and_can_be_rotated()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        var (old, next) = (await File.ReadAllTextAsync(KeyFileOf(a), Token), new string('k', 32));
        var withKey = Options.WithHeaders(new() { { "replication-key", old } });
        await RejectedAsync(StatusCode.PermissionDenied, async () =>
            await a.As("link").Kv.PutAsync(new() { Key = All }, withKey)
        );
        await RejectedAsync(StatusCode.PermissionDenied, async () =>
            await new ReplicationSourceClient(a.Root.Invoker).DescribeAsync(new(), Options)
        );

        await File.WriteAllTextAsync(KeyFileOf(b), $"{next}\n{old}\n", Token);

        await b.UntilProblemAsync(ProblemReason.AccessDenied);
        Assert.Contains("blocked by PrimaryResponds", await b.FailAsync("promote --force --yes"));
        await File.WriteAllTextAsync(KeyFileOf(a), $"{old}\n{next}\n", Token);
        await b.UntilFollowingAsync(await a.Root.PutAsync("key"));
        Assert.False(Stores(a.Member, old) || Stores(b.Member, old));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_former_primary_steps_down_although_it_has_missed_a_rotation_of_the_key()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        a.Kill();
        await b.RunAsync("promote --force --yes");
        await File.WriteAllTextAsync(KeyFileOf(b), new string('k', 32), Token);

        await a.StartAsync();

        await a.UntilProblemAsync(ProblemReason.AccessDenied);
        Assert.Contains("primary is site b", await RejectedAsync(StatusCode.Unavailable, () => a.Root.PutAsync("key")));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task The_key_of_a_canceled_move_is_revoked()
    {
        await using var clusters = await StartAsync(tls: false);
        var shop = await clusters.A.CreateTenantAsync("shop");
        await clusters.FollowAsync(await shop.PutAsync("key"), "shop");
        var files = Directory.GetFiles(
            clusters.B.Members[0].DataDirectory,
            "replication.key",
            SearchOption.AllDirectories
        );
        var headers = new Metadata
        {
            { "replication-key", await File.ReadAllTextAsync(files.Single(), Token) },
            { "replication-tenant", "1" },
        };
        var source = new ReplicationSourceClient(clusters.A.Members[0].Channel);
        await DescribeAsync();

        await clusters.LinksOfB.CancelAsync(new() { Tenant = "shop", Remove = true }, Options);

        await Wait.UntilAsync(async () =>
            await Record.ExceptionAsync(DescribeAsync) is RpcException { StatusCode: StatusCode.PermissionDenied }
        );

        async Task DescribeAsync() =>
            await source.DescribeAsync(new() { Tenant = "shop" }, Options.WithHeaders(headers));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task Enabling_authentication_reaches_a_standby_that_already_has_the_users()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        await a.Root.Auth.AuthDisableAsync(new(), Options);
        await b.UntilFollowingAsync(await a.Root.PutAsync("public"));

        await a.Root.Auth.AuthEnableAsync(new(), Options);

        await b.UntilFollowingAsync(await a.Root.PutAsync("secret"));
        await RejectedAsync(StatusCode.PermissionDenied, () => ListAsync(b.As("stranger")));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task One_member_with_an_untrusted_certificate_does_not_hide_the_primary()
    {
        await using var sites = await SiteGroup.StartAsync();
        var (a, b) = sites;
        await using var untrusted = await MemberProcess.StartSingleAsync("--auto-tls");
        b.Kill();
        b.Member.Environment["STORE_SITES"] = $"a={untrusted.ClientUrl},{b.Member.Environment["STORE_SITES"]}";
        await b.StartAsync();

        await b.UntilFollowingAsync(await a.Root.PutAsync("key"));
        Assert.Contains("No writes were lost", await b.RunAsync("promote --force --yes"));
    }

    [Fact]
    [Soak(Shard.Standby)]
    public async Task A_move_stores_no_password_and_survives_a_change_of_it()
    {
        await using var clusters = await StartAsync(tls: false);
        var shop = await clusters.A.CreateTenantAsync("shop");
        await clusters.FollowAsync(await shop.PutAsync("key", "replicated value"), "shop");

        await clusters.A.Root.Auth.UserChangePasswordAsync(new() { Name = "root", Password = "changed" }, Options);

        await clusters.LinksOfB.SwitchOverAsync("shop", Token);
        Assert.True(Stores(clusters.B.Members[0], "replicated value"));
        Assert.False(Stores(clusters.B.Members[0], TenantCluster.PasswordOf("root")));
    }

    [Fact]
    public async Task The_key_of_a_move_gives_access_to_no_other_tenant()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token);
        await cluster.CreateTenantAsync("shop");
        await cluster.CreateTenantAsync("other");
        var grant = new AuthorizeMoveRequest
        {
            Tenant = "shop",
            KeyHash = ByteString.CopyFrom(SHA256.HashData("key"u8)),
        };
        var own = Lineage.IdentityOf(
            await new ReplicationService.ReplicationServiceClient(cluster.Root.Invoker).AuthorizeMoveAsync(
                grant,
                Options
            )
        );
        var source = new ReplicationSourceClient(cluster.Members[0].Channel);

        await source.PullAsync(new() { Identity = own, AfterRevision = 1 }, As(own.Tenant));

        foreach (var (name, id) in new[] { ("", 0u), ("other", own.Tenant + 1) })
        {
            var other = new SourceIdentity(own) { Tenant = id };
            Func<CallOptions, Task>[] calls =
            [
                async call => await source.DescribeAsync(new() { Tenant = name }, call),
                call => source.Copy(new() { Identity = other }, call).ResponseStream.MoveNext(Token),
                async call => await source.PullAsync(new() { Identity = other, AfterRevision = 1 }, call),
                async call => await source.DigestAsync(new() { Identity = other, Revision = 1 }, call),
                async call =>
                    await source.FenceAsync(
                        new()
                        {
                            Identity = other,
                            Attempt = new() { Number = 1 },
                        },
                        call
                    ),
                async call => await source.UnfenceAsync(new() { Tenant = id, Attempt = new() }, call),
                async call => await source.EpochsAsync(new(), call),
                async _ => await source.RevokeAsync(new(), As(id)),
            ];
            Assert.Equal(Descriptor.Methods.Count, calls.Length);
            foreach (var call in calls)
            {
                await RejectedAsync(StatusCode.PermissionDenied, () => call(As(own.Tenant)));
                await RejectedAsync(StatusCode.PermissionDenied, () => call(As(id)));
            }
        }

        static CallOptions As(uint tenant) =>
            Options.WithHeaders(new() { { "replication-key", "key" }, { "replication-tenant", $"{tenant}" } });
    }

    static string KeyFileOf(LoopbackSite site) =>
        Path.Combine(SiteSettings.CredentialsOf(site.Cluster), "replication.key");

    static bool Stores(MemberProcess member, string text) =>
        Shell.Run("grep", "-rqF", text, member.DataDirectory).ExitCode == 0;
}
