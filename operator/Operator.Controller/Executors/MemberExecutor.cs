using Operator.Controller.Errors;
using Operator.Controller.Members;
using Operator.Core.Membership;
using Operator.Core.Model;

namespace Operator.Controller.Executors;

/// <summary>Executes membership changes and leadership transfers.</summary>
sealed class MemberExecutor(MemberPool members, LoginTokens tokens)
{
    public async Task<ReconcileError?> ExecuteAsync(ClusterView view, MemberChange step, CancellationToken cancellation)
    {
        var address = step switch
        {
            MoveLeader move => members.EndpointOf(view, move.From),
            PromoteLearner promote => AnyMember(view, promote.Member),
            RemoveMember remove => AnyMember(view, remove.Member),
            _ => AnyMember(view, subject: null),
        };
        if (address is null)
            return new NoMemberAvailableError();
        var member = members.Session(address, tokens.Find(view.Cluster)?.Token, cancellation);
        Func<Task> change = step switch
        {
            AddLearner add => async () =>
                await member.Cluster.MemberAddAsync(
                    new() { PeerURLs = { add.PeerUrl }, IsLearner = true },
                    member.LongTimeout
                ),
            PromoteLearner promote => async () =>
                await member.Cluster.MemberPromoteAsync(new() { ID = promote.Id }, member.LongTimeout),
            RemoveMember remove => async () =>
                await member.Cluster.MemberRemoveAsync(new() { ID = remove.Id }, member.LongTimeout),
            MoveLeader move => async () =>
                await member.Maintenance.MoveLeaderAsync(new() { TargetID = move.ToId }, member.LongTimeout),
        };
        return await member.ChangeAsync(change);
    }

    /// <summary>
    /// Returns the member to which a membership change is sent. Any member can be used, because every member forwards
    /// changes to the leader. The member that is being changed is used only as a last resort.
    /// </summary>
    MemberEndpoint? AnyMember(ClusterView view, MemberName? subject) =>
        view
            .Reports.Where(report => report.Value.Leader != 0)
            .OrderBy(report => report.Key == subject)
            .ThenByDescending(report => report.Value.Leader == report.Value.MemberId)
            .ThenBy(report => report.Key.Number)
            .Select(report => members.EndpointOf(view, report.Key))
            .FirstOrDefault(address => address is not null);
}
