using Operator.Core;

namespace Operator.Controller;

/// <summary>Asks members to change who they are.</summary>
sealed class MemberExecutor(MemberClient members, LoginTokens tokens)
{
    /// <returns>Null, or what went wrong.</returns>
    public async Task<string?> ExecuteAsync(ClusterView view, Step.MemberChange step, CancellationToken cancellation)
    {
        var token = tokens.Of(view.Cluster)?.Token;
        return step switch
        {
            Step.AddLearner add => await AskAnyAsync(view, null, address =>
                members.AddLearnerAsync(address, token, add.PeerUrl, cancellation)
            ),
            Step.Promote promote => await AskAnyAsync(view, promote.Member, address =>
                members.PromoteAsync(address, token, promote.Id, cancellation)
            ),
            Step.RemoveMember remove => await AskAnyAsync(view, remove.Member, address =>
                members.RemoveAsync(address, token, remove.Id, cancellation)
            ),
            Step.MoveLeader move => members.EndpointOf(view, move.From) is { } leader
                ? await members.MoveLeaderAsync(leader, token, move.ToId, cancellation)
                : $"the leader {move.From} has no address",
            _ => throw new InvalidOperationException($"{step.GetType().Name} is no step about members"),
        };
    }

    /// <summary>Any member passes a change on to the leader; the one that the change is about is asked last.</summary>
    async Task<string?> AskAnyAsync(ClusterView view, MemberName? about, Func<MemberEndpoint, Task<string?>> ask)
    {
        var asked = view
            .Reports.Where(report => report.Value.Leader != 0)
            .OrderBy(report => report.Key == about)
            .ThenByDescending(report => report.Value.Leader == report.Value.MemberId)
            .ThenBy(report => report.Key.Number)
            .Select(report => members.EndpointOf(view, report.Key))
            .FirstOrDefault(address => address is not null);
        return asked is null ? "no member answers" : await ask(asked);
    }
}
