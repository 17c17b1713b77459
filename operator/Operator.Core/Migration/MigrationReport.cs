using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Migration;

/// <summary>Reports the progress of a migration from spec.bootstrap.etcd.</summary>
static class MigrationReport
{
    /// <summary>The maximum lag at which the copy still counts as caught up.</summary>
    const int MaxLagSeconds = 30;

    static readonly TimeSpan RefreshInterval = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Returns the Ready condition of a cluster that is not bootstrapped yet, or <c>null</c> until the migration
    /// reports progress.
    /// </summary>
    public static ConditionValue? Evaluate(ClusterView view)
    {
        if (
            view is not { Spec.Bootstrap.Etcd: { } etcd, Status.InPlaceRestore: null }
            || view.Observed<MigrationProgress>() is not { } copy
        )
            return null;
        return copy switch
        {
            { Reason: { } reason } => Failure(reason, copy.Message, etcd),
            { Stage: MigrationProgress.Copying } => ConditionValue.False(
                MigrationReasons.CopyingEtcd,
                copy.Message is { Length: > 0 } message ? message : "copying data from etcd"
            ),
            _ when etcd.SwitchOver || copy.Stage == MigrationProgress.SwitchingOver => ConditionValue.False(
                Reason.SwitchingOver,
                "stopping writes to etcd and copying the remaining changes"
            ),
            { LagSeconds: <= MaxLagSeconds } => ConditionValue.True(
                Reason.FollowingEtcd,
                "the new cluster is in sync with etcd and does not serve clients yet; set"
                    + " spec.bootstrap.etcd.switchOver to switch over from etcd"
            ),
            _ => ConditionValue.False(
                MigrationReasons.MigrationLagging,
                $"the new cluster is more than {MaxLagSeconds} seconds behind etcd"
            ),
        };
    }

    /// <summary>
    /// Builds the migration statistics for status, or returns <c>null</c> once the cluster is bootstrapped.
    /// </summary>
    public static EtcdStatus? BuildStatus(ClusterView view)
    {
        var before = view.Status.Etcd;
        if (
            view.IsBootstrapped
            || view.Spec.Bootstrap?.Etcd is null
            || view.Observed<MigrationProgress>() is not { } copy
        )
            return view.IsBootstrapped ? null : before;
        var now = new EtcdStatus
        {
            ClusterId = copy.ClusterId,
            Revision = copy.Revision,
            CopiedRevision = copy.CopiedRevision,
            LagRevisions = copy.CopiedRevision is { } copied ? Math.Max(0, (copy.Revision ?? 0) - copied) : null,
            LagSeconds = copy.LagSeconds,
            ObservedAt = before?.ObservedAt,
        };
        // The lag fluctuates by a second or two even when etcd is idle. These fluctuations must not cause status
        // updates.
        var isSame = now with { LagSeconds = before?.LagSeconds } == before && now.LagSeconds <= MaxLagSeconds;
        var isRecent =
            (before?.ClusterId, before?.CopiedRevision is null) == (now.ClusterId, now.CopiedRevision is null)
            && view.ObservedAt - before?.ObservedAt < RefreshInterval;
        return isSame || isRecent ? before : now with { ObservedAt = view.ObservedAt };
    }

    static ConditionValue Failure(string kind, string? message, EtcdSourceSpec etcd)
    {
        var secret = etcd.CredentialsSecret is { Name: var name }
            ? $"Secret {name}"
            : "the Secret referenced by spec.bootstrap.etcd.credentialsSecretRef";
        var (reason, advice) = kind switch
        {
            "Unreachable" => (
                MigrationReasons.EtcdUnreachable,
                ". Retrying; check spec.bootstrap.etcd.endpoints, and that NetworkPolicies allow traffic from this"
                    + " namespace"
            ),
            "ConnectionClosed" or "CertificateRejected" => (
                MigrationReasons.EtcdCredentialsRejected,
                $". Check ca.crt, tls.crt and tls.key in {secret}"
            ),
            "LoginRejected" => (MigrationReasons.EtcdCredentialsRejected, $". Check etcd-root-password in {secret}"),
            "CredentialsInvalid" => (MigrationReasons.EtcdCredentialsRejected, $". Check {secret}"),
            _ => (MigrationReasons.MigrationFailed, ""),
        };
        return ConditionValue.False(reason, message + advice);
    }
}
