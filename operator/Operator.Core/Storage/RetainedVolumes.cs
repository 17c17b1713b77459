using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Storage;

/// <summary>Builds status.keptVolumes: the cluster's PVCs that no member uses.</summary>
static class RetainedVolumes
{
    /// <summary>Anybody who may make volume claims could have a status grow with them.</summary>
    const int Most = 100;

    public static IReadOnlyList<KeptVolumeStatus>? List(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var used = diagnosis.Members.Select(member => member.Name.Claim).ToHashSet(StringComparer.Ordinal);
        var kept = view
            .Claims.Where(claim =>
                claim.Metadata.DeletionTimestamp is null
                && !used.Contains(claim.Metadata.Name)
                && MemberName.OfClaim(view.Name, claim.Metadata.Name) is not null
            )
            .Take(Most)
            .Select(claim => new KeptVolumeStatus
            {
                ClaimName = claim.Metadata.Name,
                ClusterId = VolumeIdentity.Of(claim)?.ClusterId,
                Message = Reason(view, VolumeIdentity.Of(claim)),
            })
            .ToList();
        return kept.Count == 0 ? null : kept;
    }

    static string Reason(ClusterView view, VolumeIdentity? mark) =>
        mark switch
        {
            null => "it was left by an earlier StoreCluster of this name",
            { Removed: RetentionPolicySpec.Delete }
                when mark.Token == view.Status.ClusterToken
                    && view.Spec.Storage.RetentionPolicy.WhenScaled == RetentionPolicySpec.Delete =>
                "its member was removed; it is deleted when all wanted members serve without it, or a new one"
                    + " gets no volume beside it",
            { Removed: VolumeIdentity.Repaired } =>
                "a StoreRestore had the cluster go on without its member; it may hold writes that the cluster lacks",
            { Removed: not null } => "its member was removed, and removed members' volumes are retained",
            _ when mark.Token == view.Status.ClusterToken => "its member is not in the member list",
            _ => "it holds the data of an earlier cluster of this name",
        };
}
