using Grpc.Core;
using Store.Client;
using Store.Protocol.GrpcHealth;

namespace Store.Cli.Connections;

/// <summary>What a member can serve, best first.</summary>
enum MemberState
{
    HasLeader,
    NoLeader,
    Unreachable,
}

/// <summary>Finds out whether a member has a leader. It uses no credentials, because a login needs a leader.</summary>
static class MemberProbe
{
    public const string LostQuorum =
        "the cluster has no leader, because a majority of its members is down or disconnected; start the members that"
        + " are down";

    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    public static async Task<MemberState> ProbeAsync(this MemberClient member)
    {
        try
        {
            var client = new Protocol.GrpcHealth.Health.HealthClient(member.WithToken(null));
            await client.CheckAsync(
                new HealthCheckRequest(),
                new Metadata { { "hasleader", "true" } },
                DateTime.UtcNow + Timeout
            );
            return MemberState.HasLeader;
        }
        catch (RpcException e)
        {
            return e.Status.Detail == "etcdserver: no leader" ? MemberState.NoLeader : MemberState.Unreachable;
        }
    }
}
