using System.Collections.Frozen;
using Store.State;

namespace Store.Server;

/// <summary>Keeps clients away from a state that is being rebuilt. Every call passes here before its handler: unary,
/// streaming, and from the JSON gateway. A method is rejected unless it is listed.</summary>
static class CorruptionGate
{
    /// <summary>What operators and load balancers need to see the member's condition. None reads keys.</summary>
    static readonly FrozenSet<string> Diagnostics = FrozenSet.Create(
        StringComparer.Ordinal,
        "/etcdserverpb.Maintenance/Status",
        "/etcdserverpb.Maintenance/MoveLeader",
        "/etcdserverpb.Cluster/MemberList",
        "/grpc.health.v1.Health/Check",
        "/grpc.health.v1.Health/Watch"
    );

    public static StoreError Check(INode loop, string path) =>
        loop.IsRebuilding && !Diagnostics.Contains(path) ? StoreError.MemberRebuilding : StoreError.None;
}
