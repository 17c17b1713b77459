using System.Net;
using Grpc.Core;
using Store.Protocol.Sessions;
using Xunit;

namespace Store.Server.Tests;

/// <summary>Tests logouts, and <c>store console</c> after a loss of credentials, members or the quorum.</summary>
[Tier2]
public sealed class ConsoleLoginTests
{
    const string Health = "/v3/history/health";

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_rejected_password_is_named_as_the_cause_and_is_not_sent_again()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token);
        await cluster.AddUserAsync("ann");
        await using var console = await StartAsync(cluster, "ann");
        await cluster.Root.Auth.UserChangePasswordAsync(
            new() { Name = "ann", Password = "new" },
            cancellationToken: Token
        );

        for (var i = 0; i < 5; i++)
            Assert.Contains(
                "the password of user ann has been changed",
                (await console.PostAsync(Health)).Text,
                StringComparison.Ordinal
            );
        Assert.Equal(1, await cluster.Members[0].CountCallsAsync("handled", "Authenticate", "InvalidArgument"));
    }

    [Fact]
    public async Task A_suspended_tenant_is_named_as_the_cause_also_when_the_user_must_log_in_again()
    {
        await using var cluster = await TenantCluster.StartAsync(1, tls: false, Token);
        await cluster.CreateTenantAsync("shop");
        await using var console = await StartAsync(cluster, "shop");
        (
            await Shell.RunAsync(
                Binaries.Store,
                ["tenant", "suspend", "shop", .. cluster.Root.Flags],
                null,
                Wait.DefaultTimeout,
                cancellationToken: Token
            )
        ).Succeeded();
        Assert.Contains("the tenant is suspended", (await console.PostAsync(Health)).Text, StringComparison.Ordinal);

        await cluster.Root.Auth.UserChangePasswordAsync(
            new() { Name = "shop", Password = TenantCluster.PasswordOf("shop") },
            cancellationToken: Token
        );
        Assert.Contains("the tenant is suspended", (await console.PostAsync(Health)).Text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_logout_holds_on_all_members_and_the_console_fails_over_until_the_quorum_is_lost()
    {
        await using var cluster = await TenantCluster.StartAsync(3, tls: false, Token);
        var user = await cluster.ConnectAsync("root", member: 1);
        var logout = await new SessionService.SessionServiceClient(user.Invoker).LogOutAsync(
            new() { Token = user.Token },
            cancellationToken: Token
        );
        Assert.Empty(logout.Warning);
        foreach (var member in cluster.Members.Members)
        {
            // A linearizable read makes the member apply the logout.
            using var other = UserClient.FromToken(member.ClientUrl, cluster.Root.Token!);
            await other.GetAsync("a");
            using var former = UserClient.FromToken(member.ClientUrl, user.Token!);
            Assert.Equal(
                StatusCode.Unauthenticated,
                (await Assert.ThrowsAsync<RpcException>(() => former.GetAsync("a"))).StatusCode
            );
        }

        await using var console = await StartAsync(cluster, "root");
        cluster.Members[0].Kill();
        await Wait.ForAsync(
            () => console.PostAsync("/v3/kv/range", """{"key":"YQ=="}"""),
            response => response.Status == HttpStatusCode.OK
        );

        cluster.Members[1].Kill();
        await Wait.ForAsync(
            () => cluster.Members[2].MetricAsync("etcd_server_has_leader"),
            hasLeader => hasLeader == 0
        );
        var start = await Shell.RunAsync(
            Binaries.Store,
            ["console", "--command-timeout=1s", .. Flags(cluster, "root")],
            null,
            Wait.DefaultTimeout,
            cancellationToken: Token
        );
        Assert.Contains("the cluster has no leader", start.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_audit_log_records_a_logout_without_its_token()
    {
        using var files = new CertificateDirectory();
        await using var member = await MemberProcess.StartSingleAsync($"--audit-log-path={files["audit.log"]}");
        var sessions = new SessionService.SessionServiceClient(member.Channel);
        await sessions.LogOutAsync(new() { Token = "confidential.1" }, cancellationToken: Token);
        await member.StopAsync();

        var log = await File.ReadAllTextAsync(files["audit.log"], Token);
        Assert.Contains("LogOut", log, StringComparison.Ordinal);
        Assert.DoesNotContain("confidential", log, StringComparison.Ordinal);
    }

    static string[] Flags(TenantCluster cluster, string user) =>
        [$"--endpoints={cluster.Members.Endpoints}", $"--user={user}:{TenantCluster.PasswordOf(user)}"];

    static async Task<ConsoleProcess> StartAsync(TenantCluster cluster, string user)
    {
        var console = await ConsoleProcess.StartAsync(Flags(cluster, user));
        await console.OpenSessionAsync();
        return console;
    }
}
