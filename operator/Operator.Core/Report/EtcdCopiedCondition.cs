namespace Operator.Core;

/// <summary>With spec.bootstrap.etcd: True while the copy keeps up with etcd, and once the cluster has taken its place.
/// Null without it.</summary>
static class EtcdCopiedCondition
{
    /// <summary>More than this is no longer keeping up.</summary>
    const int LagSecondsMost = 30;

    static readonly TimeSpan Refresh = TimeSpan.FromSeconds(30);

    public static ConditionValue? Judge(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Spec.Bootstrap?.Etcd is not { } etcd || view.Status.Restoration is not null)
            return null;
        if (view.Formed)
            return new ConditionValue(
                "True",
                Reason.SwitchedOver,
                "the cluster has taken etcd's place; give clients its endpoints, and take spec.bootstrap away"
                    + " when you like"
            );
        if (diagnosis.InvalidSpec is { } invalid)
            return new ConditionValue("Unknown", Reason.InvalidSpec, invalid);
        return view.EtcdCopy switch
        {
            null => new ConditionValue(
                "False",
                Reason.Bootstrapping,
                diagnosis.Members.Select(member => member.Health.Message).FirstOrDefault(text => text.Length > 0)
                    ?? "the first member is about to start"
            ),
            { Reason: { } reason } copy => Failure(reason, copy.Message, etcd),
            { Stage: EtcdCopy.SwitchingOver } => new ConditionValue(
                "True",
                Reason.SwitchingOver,
                "etcd takes no more writes, and the rest is copied"
            ),
            { Stage: EtcdCopy.Copying } copy => new ConditionValue(
                "False",
                Reason.CopyingEtcd,
                copy.Message is { Length: > 0 } why ? why : "etcd is being copied"
            ),
            { LagSeconds: <= LagSecondsMost } => new ConditionValue(
                "True",
                Reason.FollowingEtcd,
                "the copy keeps up with etcd, and serves nobody; spec.bootstrap.etcd.switchOver: true has it"
                    + " take etcd's place"
            ),
            _ => new ConditionValue(
                "False",
                Reason.EtcdCopyBehind,
                $"the copy is more than {LagSecondsMost} seconds behind etcd"
            ),
        };
    }

    /// <summary>Null once the cluster has formed.</summary>
    public static EtcdStatus? Numbers(ClusterView view)
    {
        var before = view.Status.Etcd;
        if (view.Formed || view.Spec.Bootstrap?.Etcd is null || view.EtcdCopy is not { } copy)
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
                Reason.EtcdUnreachable,
                ". Retrying; check spec.bootstrap.etcd.endpoints, and that a NetworkPolicy admits this namespace"
            ),
            "ConnectionClosed" or "CertificateRefused" => (
                Reason.EtcdCredentialsRejected,
                $". See ca.crt, tls.crt and tls.key in {secret}"
            ),
            "LoginRefused" => (Reason.EtcdCredentialsRejected, $". See etcd-root-password in {secret}"),
            "CredentialsInvalid" => (Reason.EtcdCredentialsRejected, $". See {secret}"),
            _ => (Reason.EtcdCopyFailed, ""),
        };
        return new ConditionValue("False", reason, message + advice);
    }
}
