using Grpc.Core;
using Store.Node.Loop;
using Store.Protocol.Replicated;
using Store.Protocol.Upgrades;
using Store.Raft;
using Store.Rpc.Calls;
using Store.Rpc.Wire;
using Store.State.Links;

namespace Store.Api.Upgrades;

/// <summary>Implements <c>UpgradeService</c>.</summary>
/// <param name="unreachable">Returns the members to which this member has no connection.</param>
/// <param name="surveyStandbys">Contacts the cluster's standbys, or returns <c>null</c> if it has none.</param>
public sealed class UpgradeService(
    MemberIdentity identity,
    INode node,
    Func<IEnumerable<NodeId>> unreachable,
    Func<CancellationToken, Task<SiteSurvey?>> surveyStandbys
)
{
    public async ValueTask<RpcResult> StatusAsync(UpgradeStatusRequest request, RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        return Describe();
    }

    public async ValueTask<RpcResult> FinalizeAsync(FinalizeRequest request, RpcCall call)
    {
        if (request.FeatureLevel == 0)
            return new Status(StatusCode.InvalidArgument, "specify the feature level to enable");
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        if (request.FeatureLevel <= node.View.Cluster.FeatureLevel)
            return Describe();
        if (await FindObstacleAsync(request, call.Aborted) is { } obstacle)
            return new Status(StatusCode.FailedPrecondition, $"the upgrade cannot be finalized: {obstacle}");
        if (!request.DryRun)
        {
            var reply = await node.ProposeAsync(CommandFor(request.FeatureLevel), call);
            (reply.Result?.Error ?? reply.Error).ThrowIfFailed();
        }
        return Describe();
    }

    internal static Command CommandFor(uint level) => new() { Finalize = new() { FeatureLevel = level } };

    /// <summary>The members are checked last, because contacting the standbys can take seconds.</summary>
    internal async Task<string?> FindObstacleAsync(FinalizeRequest request, CancellationToken canceled)
    {
        var standbys = request.IgnoreStandbys ? null : await surveyStandbys(canceled);
        return Finalization.CheckMembers(node.View.Cluster, request.FeatureLevel, unreachable())
            ?? (standbys is null ? null : Finalization.CheckStandbys(standbys, request.FeatureLevel));
    }

    RpcResult Describe()
    {
        var view = node.View;
        var members = view.Cluster.Members.Values.Select(member => new MemberVersion
        {
            Id = member.Id.Value,
            Name = member.Name,
            Version = member.Version,
            MaxFeatureLevel = member.MaxFeatureLevel,
        });
        return RpcResult.Of(
            new UpgradeStatus
            {
                Header = identity.Header(view.Revision, node.Status),
                FeatureLevel = view.Cluster.FeatureLevel,
                AvailableLevel = view.Cluster.AvailableLevel,
                Members = { members },
            }
        );
    }
}
