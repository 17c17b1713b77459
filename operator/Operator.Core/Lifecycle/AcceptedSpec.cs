using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>
/// Provides the last valid spec. That spec stays in effect if an edit passes admission but fails the operator's own
/// validation. A typo must not stop healing or certificate renewal.
/// </summary>
public static class AcceptedSpec
{
    /// <summary>
    /// Returns a view with the spec that is in effect. If the submitted spec is invalid, the view also contains the
    /// validation error.
    /// </summary>
    public static ClusterView Resolve(ClusterView view) =>
        SpecValidation.Check(view) is { } error
        && WithLastValidSpec(view) is { } former
        && view with { Cluster = former } is var accepted
        && SpecValidation.Check(accepted) is null
            ? accepted with
            {
                SpecError = error,
            }
            : view;

    /// <summary>Returns the name of the accepted spec's ControllerRevision, to be recorded in status.</summary>
    internal static string? Revision(Diagnosis diagnosis) =>
        diagnosis.InvalidSpec is null && !SpecRevisions.IsFrozen(diagnosis.View)
            ? SpecRevisions.NameOf(diagnosis.View.Cluster)
            : diagnosis.View.Status.AcceptedRevision;

    /// <summary>
    /// Returns the StoreCluster with the last valid spec, or <c>null</c> if no such spec is available.
    /// </summary>
    static StoreCluster? WithLastValidSpec(ClusterView view)
    {
        if (SpecRevisions.Read(view, view.Status.AcceptedRevision) is not { } spec)
            return null;
        var cluster = view.Cluster;
        // Changes to spec.paused and changes that retain data take effect immediately, even if the rest of the spec is
        // invalid.
        return cluster with
        {
            SpecDecodeError = null,
            Spec = spec with
            {
                Paused = cluster.Spec.Paused,
                Backup = BackupSupport.Supported(spec.Backup, cluster.Status),
                Storage = spec.Storage with
                {
                    RetentionPolicy = MostConservative(
                        spec.Storage.RetentionPolicy,
                        cluster.Spec.Storage.RetentionPolicy
                    ),
                    ReleasedVolumes = spec
                        .Storage.ReleasedVolumes?.Intersect(cluster.Spec.Storage.ReleasedVolumes ?? [])
                        .ToList(),
                },
            },
        };
    }

    /// <summary>Combines two retention policies so that data is deleted only if both would delete it.</summary>
    static RetentionPolicySpec MostConservative(RetentionPolicySpec accepted, RetentionPolicySpec written) =>
        new()
        {
            WhenDeleted =
                written.WhenDeleted == RetentionPolicySpec.Delete ? accepted.WhenDeleted : RetentionPolicySpec.Retain,
            WhenScaled =
                written.WhenScaled == RetentionPolicySpec.Delete ? accepted.WhenScaled : RetentionPolicySpec.Retain,
        };
}
