using System.Text.Json;
using k8s;

namespace Operator.Core;

/// <summary>The last spec that was valid. While somebody's edit is not, members are looked after by this one: a typo
/// must not end healing and the renewal of certificates.</summary>
public static class AcceptedSpec
{
    /// <summary>Of both specs that a status keeps. The operator reads no status of more than 256 KiB, and what else is
    /// in it has to fit as well.</summary>
    const int BytesMost = 160 << 10;

    public static string Text(StoreClusterSpec spec) => KubernetesJson.Serialize(spec);

    /// <summary>The status without the specs that it has no room for. Some letters take seven bytes there. Members may
    /// be made from the one that served last, so that stays if it can. Without it no update is rolled back, and without
    /// the other one an invalid spec has members wait until it is corrected.</summary>
    internal static StoreClusterStatus Fit(StoreClusterStatus status)
    {
        if (BytesOf(status.Update?.StableSpec) > BytesMost)
            status = status with { Update = status.Update! with { StableSpec = null } };
        return BytesOf(status.Update?.StableSpec) + BytesOf(status.AcceptedSpec) > BytesMost
            ? status with
            {
                AcceptedSpec = null,
            }
            : status;
    }

    /// <summary>In a status, where a text in JSON is a text in JSON again: quotes and backslashes count
    /// twice.</summary>
    static int BytesOf(string? text) => text is null ? 0 : text.Length + text.Count(letter => letter is '"' or '\\');

    /// <summary>With the spec that is to be gone by, and what is wrong with the one that was written.</summary>
    public static ClusterView Of(ClusterView view) => Rollback.Checked(InForce(view));

    static ClusterView InForce(ClusterView view) =>
        Mistake(view) is { } mistake
        && Former(view.Cluster) is { } former
        && view with { Cluster = former } is var accepted
        && Mistake(accepted) is null
            ? accepted with
            {
                Mistake = mistake,
            }
            : view;

    /// <summary>The StoreCluster with the last spec that was valid; null where there was none.</summary>
    public static StoreCluster? Former(StoreCluster cluster)
    {
        if (cluster.Status?.AcceptedSpec is not { } text)
            return null;
        StoreClusterSpec spec;
        try
        {
            spec = GuardedJson.ReadSpec(text);
        }
        catch (JsonException)
        {
            // An earlier operator wrote it, with other fields.
            return null;
        }

        // What keeps data and what stops the operator counts at once, whatever else is wrong.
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

    static string? Mistake(ClusterView view) => SpecValidation.Check(view.Cluster) ?? view.Platform.Check(view);
}
