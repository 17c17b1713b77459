using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Lifecycle;

/// <summary>The last valid spec. It stays in force while an edit is invalid in a way that admission cannot detect: a
/// typo must not stop healing and certificate renewal.</summary>
public static class AcceptedSpec
{
    /// <summary>The view with the spec in force, and with what is wrong with the one that was written.</summary>
    public static ClusterView Of(ClusterView view) =>
        SpecValidation.Check(view) is { } mistake
        && Former(view) is { } former
        && view with { Cluster = former } is var accepted
        && SpecValidation.Check(accepted) is null
            ? accepted with
            {
                SpecError = mistake,
            }
            : view;

    /// <summary>The name of its revision, for status.</summary>
    internal static string? Revision(Diagnosis diagnosis) =>
        diagnosis.InvalidSpec is null && !SpecRevisions.IsFrozen(diagnosis.View)
            ? SpecRevisions.NameOf(diagnosis.View.Cluster)
            : diagnosis.View.Status.AcceptedRevision;

    /// <summary>The StoreCluster with the last valid spec; null if there was none.</summary>
    static StoreCluster? Former(ClusterView view)
    {
        if (SpecRevisions.Read(view, view.Status.AcceptedRevision) is not { } spec)
            return null;
        var cluster = view.Cluster;
        // Pausing and retaining data take effect immediately, whatever else is wrong.
        return cluster with
        {
            Flaw = null,
            Spec = spec with
            {
                Paused = cluster.Spec.Paused,
                Storage = spec.Storage with
                {
                    RetentionPolicy = Least(spec.Storage.RetentionPolicy, cluster.Spec.Storage.RetentionPolicy),
                },
            },
        };
    }

    /// <summary>Deletes what both would delete.</summary>
    static RetentionPolicySpec Least(RetentionPolicySpec accepted, RetentionPolicySpec written) =>
        new()
        {
            WhenDeleted =
                written.WhenDeleted == RetentionPolicySpec.Delete ? accepted.WhenDeleted : RetentionPolicySpec.Retain,
            WhenScaled =
                written.WhenScaled == RetentionPolicySpec.Delete ? accepted.WhenScaled : RetentionPolicySpec.Retain,
        };
}
