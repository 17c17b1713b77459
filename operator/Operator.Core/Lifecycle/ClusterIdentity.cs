using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>Detects members that belong to another cluster.</summary>
static class ClusterIdentity
{
    /// <summary>
    /// Returns a message if a member reports a cluster ID that differs from the one in status; otherwise <c>null</c>.
    /// </summary>
    public static string? Conflict(Diagnosis diagnosis)
    {
        if (diagnosis.View.Status.ClusterId is not { } expected)
            return null;
        foreach (var (name, report) in diagnosis.View.Reports.OrderBy(pair => pair.Key.Number))
        {
            if (report.ClusterId != expected)
                return $"member {name} reports cluster ID {report.ClusterId}, but the expected ID is {expected}; the"
                    + $" operator makes no changes until this is resolved. {Advice(diagnosis, name, report.ClusterId)}";
        }

        return null;
    }

    /// <summary>
    /// Returns advice on which data to keep. If a majority of members report a different cluster ID than the status,
    /// the status itself may be wrong. For example, the volumes may have been replaced with a snapshot of another
    /// cluster. Advising the user to delete the mismatched volumes could then destroy all remaining data.
    /// </summary>
    static string Advice(Diagnosis diagnosis, MemberName member, string found)
    {
        var view = diagnosis.View;
        var quorum = MemberList.Quorum(diagnosis.Members.Count(other => !other.Learner));
        int CountReporting(string? cluster) => view.Reports.Values.Count(report => report.ClusterId == cluster);
        if (CountReporting(found) >= quorum)
            return $"A majority of members report the same ID, so do not delete their volumes. To continue with their"
                + $" data, run kubectl patch storecluster {view.Name} -n {view.Namespace} --subresource=status --type"
                + $" merge -p '{{\"status\":{{\"clusterID\":\"{found}\"}}}}'";
        return CountReporting(view.Status.ClusterId) >= quorum
            ? $"A majority of members report the expected ID. If the data of {member} is not needed, run 'kubectl"
                + $" delete pvc {member.Claim} -n {view.Namespace} --wait=false', and then 'kubectl delete pod"
                + $" {member.Pod} -n {view.Namespace}'; the operator then replaces the member"
            : "Do not delete any volume until a majority of members respond and report the same cluster ID";
    }
}
