using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Migration;

/// <summary>The progress of a migration from spec.bootstrap.etcd.</summary>
static class MigrationReport
{
    /// <summary>More than this is no longer keeping up.</summary>
    const int LagSecondsMost = 30;

    static readonly TimeSpan Refresh = TimeSpan.FromSeconds(30);

    /// <summary>The Ready condition before the cluster has bootstrapped; null until the copy reports.</summary>
    public static ConditionValue? Judge(ClusterView view)
    {
        if (
            view is not { Spec.Bootstrap.Etcd: { } etcd, Status.Restoration: null }
            || view.Observed<MigrationProgress>() is not { } copy
        )
            return null;
        return copy switch
        {
            { Reason: { } reason } => Failure(reason, copy.Message, etcd),
            { Stage: MigrationProgress.Copying } => ConditionValue.False(
                MigrationReasons.CopyingEtcd,
                copy.Message is { Length: > 0 } why ? why : "copying etcd"
            ),
            _ when etcd.SwitchOver || copy.Stage == MigrationProgress.SwitchingOver => ConditionValue.False(
                Reason.SwitchingOver,
                "stopping writes to etcd and copying the remaining changes"
            ),
            { LagSeconds: <= LagSecondsMost } => ConditionValue.True(
                Reason.FollowingEtcd,
                "the copy keeps up with etcd and serves no clients; set spec.bootstrap.etcd.switchOver to replace etcd"
            ),
            _ => ConditionValue.False(
                MigrationReasons.EtcdCopyBehind,
                $"the copy is more than {LagSecondsMost} seconds behind etcd"
            ),
        };
    }

    /// <summary>Null once the cluster has formed.</summary>
    public static EtcdStatus? Numbers(ClusterView view)
    {
        var before = view.Status.Etcd;
        if (view.Formed || view.Spec.Bootstrap?.Etcd is null || view.Observed<MigrationProgress>() is not { } copy)
            return view.Formed ? null : before;
        var now = new EtcdStatus
        {
            ClusterId = copy.ClusterId,
            Revision = copy.Revision,
            CopiedRevision = copy.CopiedRevision,
            LagRevisions = copy.CopiedRevision is { } copied ? Math.Max(0, (copy.Revision ?? 0) - copied) : null,
            LagSeconds = copy.LagSeconds,
            ObservedAt = before?.ObservedAt,
        };
        // A lag of a second or two comes and goes at rest.
        var isSame = now with { LagSeconds = before?.LagSeconds } == before && now.LagSeconds <= LagSecondsMost;
        var isYoung =
            (before?.ClusterId, before?.CopiedRevision is null) == (now.ClusterId, now.CopiedRevision is null)
            && view.ObservedAt - before?.ObservedAt < Refresh;
        return isSame || isYoung ? before : now with { ObservedAt = view.ObservedAt };
    }

    static ConditionValue Failure(string kind, string? message, EtcdSourceSpec etcd)
    {
        var secret = etcd.CredentialsSecret is { Name: var name }
            ? $"Secret {name}"
            : "a Secret that spec.bootstrap.etcd.credentialsSecretRef names";
        var (reason, advice) = kind switch
        {
            "Unreachable" => (
                MigrationReasons.EtcdUnreachable,
                ". Retrying; check spec.bootstrap.etcd.endpoints, and that a NetworkPolicy admits this namespace"
            ),
            "ConnectionClosed" or "CertificateRefused" => (
                MigrationReasons.EtcdCredentialsRejected,
                $". See ca.crt, tls.crt and tls.key in {secret}"
            ),
            "LoginRefused" => (MigrationReasons.EtcdCredentialsRejected, $". See etcd-root-password in {secret}"),
            "CredentialsInvalid" => (MigrationReasons.EtcdCredentialsRejected, $". See {secret}"),
            _ => (MigrationReasons.EtcdCopyFailed, ""),
        };
        return ConditionValue.False(reason, message + advice);
    }
}
