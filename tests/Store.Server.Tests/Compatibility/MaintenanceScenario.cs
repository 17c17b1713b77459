using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;

namespace Store.Server.Tests;

/// <summary>
/// Runs typical administrative operations on a three-member cluster: user and role changes, compaction, snapshots,
/// alarms and membership changes. It then stops the leader, kills the next leader and sends health checks to the
/// remaining member, which has lost quorum.
/// </summary>
static class MaintenanceScenario
{
    static readonly ByteString Key = ByteString.CopyFromUtf8("a");

    public static async Task<LoopbackCluster> RunAsync(Product product, CancellationToken cancellationToken)
    {
        // Without this flag, membership changes are rejected until the members have been connected for some time.
        const string skipReconfigCheck = "--strict-reconfig-check=false";
        var cluster = await LoopbackCluster.StartAsync(product, 3, cancellationToken, null, skipReconfigCheck);
        try
        {
            await RunAsync(cluster, cancellationToken);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync();
            throw;
        }
    }

    static async Task RunAsync(LoopbackCluster cluster, CancellationToken cancellationToken)
    {
        var leader = await cluster.LeaderAsync(cancellationToken);
        await ChangeUsersAsync(new(leader.Channel), cancellationToken);
        await MaintainAsync(leader, cancellationToken);
        await ChangeMembersAsync(new(leader.Channel), cancellationToken);
        await leader.StopAsync();
        var next = await cluster.LeaderAsync(cancellationToken);
        next.Kill();
        await ProbeWithoutQuorumAsync(cluster.Members.Single(member => member.IsRunning), cancellationToken);
    }

    static async Task ChangeUsersAsync(Auth.AuthClient auth, CancellationToken cancellationToken)
    {
        var permission = new Permission { PermType = Permission.Types.Type.Readwrite, Key = Key };
        await auth.UserAddAsync(new() { Name = "root", Password = "r" }, cancellationToken: cancellationToken);
        await auth.UserGrantRoleAsync(new() { User = "root", Role = "root" }, cancellationToken: cancellationToken);
        await auth.RoleAddAsync(new() { Name = "app" }, cancellationToken: cancellationToken);
        await auth.RoleGrantPermissionAsync(
            new() { Name = "app", Perm = permission },
            cancellationToken: cancellationToken
        );
        await auth.UserAddAsync(new() { Name = "bob", Password = "b" }, cancellationToken: cancellationToken);
        await auth.UserGrantRoleAsync(new() { User = "bob", Role = "app" }, cancellationToken: cancellationToken);
        await auth.UserChangePasswordAsync(
            new() { Name = "bob", Password = "c" },
            cancellationToken: cancellationToken
        );
        await auth.UserRevokeRoleAsync(new() { Name = "bob", Role = "app" }, cancellationToken: cancellationToken);
        await auth.RoleRevokePermissionAsync(new() { Role = "app", Key = Key }, cancellationToken: cancellationToken);
        await auth.RoleDeleteAsync(new() { Role = "app" }, cancellationToken: cancellationToken);
        await auth.UserDeleteAsync(new() { Name = "bob" }, cancellationToken: cancellationToken);
        await auth.AuthEnableAsync(new(), cancellationToken: cancellationToken);
        var login = await auth.AuthenticateAsync(
            new() { Name = "root", Password = "r" },
            cancellationToken: cancellationToken
        );
        await auth.AuthDisableAsync(
            new(),
            new Metadata { { "token", login.Token } },
            cancellationToken: cancellationToken
        );
    }

    static async Task MaintainAsync(MemberProcess member, CancellationToken cancellationToken)
    {
        var (kv, maintenance) = (new KV.KVClient(member.Channel), new Maintenance.MaintenanceClient(member.Channel));
        for (var i = 0; i < 3; i++)
            await kv.PutAsync(new() { Key = Key }, cancellationToken: cancellationToken);
        await kv.CompactAsync(new() { Revision = 3, Physical = true }, cancellationToken: cancellationToken);
        await maintenance.DefragmentAsync(new(), cancellationToken: cancellationToken);
        using var snapshot = maintenance.Snapshot(new(), cancellationToken: cancellationToken);
        while (await snapshot.ResponseStream.MoveNext(cancellationToken)) { }
        foreach (
            var action in (AlarmRequest.Types.AlarmAction[])
                [AlarmRequest.Types.AlarmAction.Activate, AlarmRequest.Types.AlarmAction.Deactivate]
        )
            await maintenance.AlarmAsync(
                new()
                {
                    Action = action,
                    Alarm = AlarmType.Nospace,
                    MemberID = 1,
                },
                cancellationToken: cancellationToken
            );
    }

    static async Task ChangeMembersAsync(Cluster.ClusterClient members, CancellationToken cancellationToken)
    {
        var added = await members.MemberAddAsync(
            new() { PeerURLs = { "http://127.0.0.1:1" }, IsLearner = true },
            cancellationToken: cancellationToken
        );
        var id = added.Member.ID;
        await members.MemberUpdateAsync(
            new() { ID = id, PeerURLs = { "http://127.0.0.1:2" } },
            cancellationToken: cancellationToken
        );
        await members.MemberRemoveAsync(new() { ID = id }, cancellationToken: cancellationToken);
    }

    /// <summary>
    /// Sends health checks until the member has logged all expected messages. The member detects the loss of its peers
    /// only after a delay.
    /// </summary>
    static async Task ProbeWithoutQuorumAsync(MemberProcess last, CancellationToken cancellationToken)
    {
        using var http = new HttpClient();
        while (!last.Log().Contains("serving /health false; no leader", StringComparison.Ordinal))
            await http.GetAsync(last.ClientUrl + "/health", cancellationToken);
        await http.GetAsync(last.ClientUrl + "/readyz", cancellationToken);
        await last.WaitForLogAsync("prober detected unhealthy status");
        await last.StopAsync();
    }
}
