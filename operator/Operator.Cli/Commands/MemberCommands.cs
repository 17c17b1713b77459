using Operator.Api;
using Operator.Cli.Platform;
using Operator.Core.Membership;
using Operator.Core.Model;

namespace Operator.Cli.Commands;

/// <summary>
/// Implements the commands that operate on a single member. Each command sets an annotation that the operator acts on,
/// so it needs neither the cluster's credentials nor a connection to a member.
/// </summary>
static class MemberCommands
{
    public static readonly Argument<string> MemberToReplace = new("MEMBER") { Description = "Member to replace" };

    public static readonly Argument<string> Target = new("MEMBER")
    {
        Description = "Member that becomes the leader. Defaults to any ready follower",
        Arity = ArgumentArity.ZeroOrOne,
    };

    public static async Task ReplaceAsync(Invocation run)
    {
        var cluster = await run.GetActiveClusterAsync();
        var member = Require(cluster, run.Parsed.GetRequiredValue(MemberToReplace));
        if (Find(cluster, cluster.GetAnnotation(Annotations.ReplaceMember)) is { } other && other != member)
            throw new PluginException(
                $"{other.Name} is still being replaced; wait for the replacement to finish, or remove annotation"
                    + $" {Annotations.ReplaceMember}"
            );
        var isKept = cluster.Spec.Storage.RetentionPolicy.WhenScaled == RetentionPolicySpec.Retain;
        await run.ConfirmAsync(
            $"Member {member.Name} of StoreCluster {cluster.Namespace()}/{cluster.Name()} will be removed permanently.",
            "A new member with a new volume replaces it and copies the data from the leader.",
            $"The volume of {member.Name} is {(isKept ? "kept" : "deleted once all members are ready")}."
        );
        await run.Kubectl.AnnotateAsync(cluster, Annotations.ReplaceMember, member.Name);
        await OperationProgress.FollowAsync(run, cluster, $"replacing {member.Name}", now =>
            OperationProgress.Evaluate(
                now,
                $"{member.Name} has been replaced. Members: {Names(now)}",
                Find(now, member.Name) is null
            )
        );
    }

    public static async Task TransferAsync(Invocation run)
    {
        var cluster = await run.GetActiveClusterAsync();
        var target = ChooseLeader(run, cluster, run.Parsed.GetValue(Target));
        var term = cluster.Status!.Term ?? 0;
        await run.Kubectl.AnnotateAsync(cluster, Annotations.TransferLeader, LeaderTransfer.Request(target, term));
        await OperationProgress.FollowAsync(run, cluster, $"transferring leadership to {target}", now =>
        {
            if (now.Status is { Leader: { } elected } && elected != target && now.Status.Term > term)
                throw new PluginException($"{elected} was elected leader before the transfer completed; try again");
            return new(now.Status?.Leader == target, $"The leader is {now.Status?.Leader ?? "being elected"}.");
        });
    }

    static string ChooseLeader(Invocation run, StoreCluster cluster, string? requested)
    {
        if (cluster.Status is not { Leader: { } leader, Members: { } members })
            throw new PluginException(
                $"the cluster has no leader; for details, run: {run.Kubectl.Suggest("status", cluster.Name())}"
            );
        var candidates = requested is null
            ? members.Where(member => member.Name != leader)
            : [Require(cluster, requested)];
        return candidates
            .FirstOrDefault(member => member is { Role: not "Learner", State: nameof(MemberState.Ready) })
            ?.Name
            ?? throw new PluginException(
                requested is null
                    ? $"{leader} is the only ready voting member"
                    : $"{requested} is not a ready voting member"
            );
    }

    static MemberStatus? Find(StoreCluster cluster, string? name) =>
        cluster.Status?.Members?.FirstOrDefault(member => member.Name == name);

    static MemberStatus Require(StoreCluster cluster, string name) =>
        Find(cluster, name)
        ?? throw new PluginException($"StoreCluster {cluster.Name()} has no member {name}. Members: {Names(cluster)}");

    static string Names(StoreCluster cluster) =>
        string.Join(", ", cluster.Status?.Members?.Select(member => member.Name) ?? ["none"]);
}
