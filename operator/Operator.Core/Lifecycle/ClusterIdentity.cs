using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>Detects members that belong to another cluster.</summary>
static class ClusterIdentity
{
    /// <summary>Null unless a member reports another cluster ID than the one in status.</summary>
    public static string? Conflict(Diagnosis diagnosis)
    {
        if (diagnosis.View.Status.ClusterId is not { } latched)
            return null;
        foreach (var (name, report) in diagnosis.View.Reports.OrderBy(pair => pair.Key.Number))
        {
            if (report.ClusterId != latched)
                return $"member {name} says it belongs to cluster {report.ClusterId}, but this is {latched};"
                    + $" nothing is changed until somebody has looked. {Advice(diagnosis, name, report.ClusterId)}";
        }

        return null;
    }

    /// <summary>Which data to keep. Where most members have the other cluster's, status may be what is wrong:
    ///   1. somebody puts a snapshot of another cluster in place of the volumes;
    ///   2. whoever deletes "the wrong" volumes then has none left.</summary>
    static string Advice(Diagnosis diagnosis, MemberName member, string found)
    {
        var view = diagnosis.View;
        var quorum = MemberList.Quorum(diagnosis.Members.Count(other => !other.Learner));
        int Having(string? cluster) => view.Reports.Values.Count(report => report.ClusterId == cluster);
        if (Having(found) >= quorum)
            return "Most members say so: delete none of their volumes. To go on with their data, run kubectl patch"
                + $" storecluster {view.Name} -n {view.Namespace} --subresource=status --type merge"
                + $" -p '{{\"status\":{{\"clusterID\":\"{found}\"}}}}'";
        return Having(view.Status.ClusterId) >= quorum
            ? $"Most others have the data of this one. If nobody needs what {member} has, run kubectl delete pvc"
                + $" {member.Claim} -n {view.Namespace} --wait=false, and then kubectl delete pod {member.Pod}"
                + $" -n {view.Namespace}: a new member takes its place"
            : "Delete no volume before most members answer and say the same";
    }
}
