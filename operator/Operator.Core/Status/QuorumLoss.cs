using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Status;

/// <summary>Reports lost members when those that remain are not a quorum.</summary>
static class QuorumLoss
{
    /// <summary>Null while the quorum can return without any lost member.</summary>
    public static string? Describe(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (!view.Formed || view.Membership is not null)
            return null;
        // A repair may have gone on without some since the list was read.
        var voters = Math.Min(view.Status.Voters ?? int.MaxValue, diagnosis.Members.Count);
        // Who is being added has no vote yet, and perhaps no volume. Who is being removed may have left the list.
        var other = diagnosis.Members.Count > voters ? diagnosis.Find(diagnosis.Operation?.Member) : null;
        var lost = diagnosis.Members.Where(member => member != other && IsLost(member, voters)).ToList();
        if (lost.Count == 0 || voters - lost.Count >= MemberList.Quorum(voters))
            return null;
        var best = Survivors(diagnosis) is [var first, ..]
            ? $"To go on with what {first.Name} has (status.survivors), and lose what only the others had, run"
                + $" {Repair(view)} | kubectl create -f - (its status says how to confirm it)"
            : "No member with intact data responds";
        return $"{lost.Count} of {voters} members are lost, and nothing can be read or written:"
            + $" {string.Join("; ", lost.Select(Words))}.{MayComeBack(lost)} {best}";
    }

    /// <summary>A member that has lost log entries cannot help to form the quorum that it waits for. Of two voters, the
    /// other one suffices.</summary>
    static bool IsLost(MemberHealth member, int voters) =>
        member.Loss is not null
        || member.Claim is null
        || (voters > 2 && member.Report is { Recovering: true, Leader: 0 });

    /// <summary>As a command that needs no plugin.</summary>
    static string Repair(ClusterView view) =>
        $"echo '{{\"apiVersion\":\"{StoreCluster.ApiVersionText}\",\"kind\":\"StoreRestore\",\"metadata\":"
        + $"{{\"generateName\":\"{view.Name}-\",\"namespace\":\"{view.Namespace}\"}},\"spec\":{{\"clusterRef\":"
        + $"{{\"name\":\"{view.Name}\"}},\"member\":\"{StoreRestoreSpec.Best}\"}}}}'";

    /// <summary>What loses nothing. While there is a Node, Kubernetes waits for its machine: no pod leaves it, whatever
    /// its volume is.</summary>
    static string MayComeBack(List<MemberHealth> lost)
    {
        var away = lost.Where(member => member.Loss?.Reason == Reason.NodeLost).ToList();
        if (away.Count == 0)
            return "";
        var nodes = string.Join(' ', away.Select(member => member.Pod?.Spec?.NodeName).OfType<string>().Distinct());
        return " If they come back, the cluster goes on by itself."
            + (
                nodes.Length == 0
                    ? ""
                    : " Is the volume on the network? Make sure that the machine is off, then run kubectl"
                        + $" delete node {nodes}: its member starts elsewhere, with its data."
            );
    }

    /// <summary>The members that a repair can continue with, the best first (<see cref="MemberReport.LogEnd"/>). One
    /// that is corrupt but still serves comes last. One that waits for the data of others is left out.</summary>
    public static IReadOnlyList<SurvivorStatus>? Survivors(Diagnosis diagnosis) =>
        diagnosis.View is { Formed: true, Membership: null, Reports.Count: > 0 } view
        // While one of them follows a leader, the numbers move.
        && view.Reports.Values.All(report => report.Leader == 0)
            ?
            [
                .. view
                    .Reports.Where(report => report.Value is { Learner: false, Recovering: false, Rebuilding: false })
                    .OrderBy(report => report.Value.Alarms.Contains(new(Reason.Corrupt, report.Value.MemberId)))
                    .ThenByDescending(report => report.Value.LogEnd)
                    .ThenBy(report => report.Key.Number)
                    .Select(report => new SurvivorStatus
                    {
                        Name = report.Key.ToString(),
                        Term = (long)report.Value.Term,
                        Index = (long)report.Value.AppliedIndex,
                        Revision = report.Value.Revision,
                        LastWrite = view.IsAhead(report.Value.LastWrite) ? null : report.Value.LastWrite,
                    }),
            ]
            : null;

    static string Words(MemberHealth member) =>
        member.Claim is null ? $"{member.Name} has lost its volume"
        : member.Loss is null ? $"{member.Name} has lost log entries, and cannot recover them without a quorum"
        : member.Loss.Reason == Reason.NodeLost ? $"{member.Name} may come back: {member.Loss.Message}"
        : member.Loss.Message;
}
