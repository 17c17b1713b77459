using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Replication;
using Operator.Core.Storage;

namespace Operator.Core.Status;

/// <summary>
/// Computes the Available condition, which is True if a quorum served a linearizable read in this reconcile and the
/// client Service routes to a ready member.
/// </summary>
static class AvailableCondition
{
    public static ConditionValue Evaluate(Diagnosis diagnosis)
    {
        if (diagnosis.View.Status.Quiesce is { } quiesce)
            return ConditionValue.False(
                Reason.Restoring,
                $"the members serve no clients while StoreRestore {quiesce.Name} takes its safety backup"
            );
        if (
            diagnosis.View.Auth?.Enabled == false
            // A new standby gets its users with the copy, which status.replication reports.
            && !diagnosis.View.AwaitsData
            && diagnosis.View.Pods.Any(pod => MemberAuth.IsRequired(pod.Spec))
            && AuthReadyCondition.Evaluate(diagnosis) is { } auth
        )
            return ConditionValue.False(
                auth.Reason,
                $"members reject clients until authentication is enabled: {auth.Message}"
            );
        if (diagnosis.View.Membership is not null && ClientService.Outage(diagnosis.View) is { } outage)
            return ConditionValue.False(Reason.NoEndpoints, outage);
        if (diagnosis.View.Membership is not null)
            return ConditionValue.True(
                Reason.QuorumAvailable,
                StorageCondition.Evaluate(diagnosis).Reason.IsAnyOf(Reason.NoSpace, Reason.MemoryFull)
                    ? "reads succeed, but writes are rejected; see the StorageHealthy condition"
                    : "a linearizable read succeeded"
            );
        if (!diagnosis.View.IsBootstrapped)
            return ConditionValue.False(Reason.Bootstrapping, "the cluster is not bootstrapped yet");
        // If pods are ready but do not respond to the operator, the fault may be in the operator or the network, so
        // availability is unknown.
        if (diagnosis.View.Reports.Count > 0)
            return WithoutQuorum(diagnosis);
        if (diagnosis.Members.FirstOrDefault(member => member.AccessError is not null) is { } denying)
            return ConditionValue.Unknown(
                Reason.AccessDenied,
                $"the members deny the operator access but may still be serving clients: {denying.AccessError}"
            );
        return diagnosis.Members.Any(member => member.Health.Reason == Reason.Unreachable)
            ? ConditionValue.Unknown(
                Reason.Unreachable,
                "no member responds to the operator, but their pods are ready and may be serving clients; check for a"
                    + " NetworkPolicy that blocks the operator, and see the CertificatesReady condition"
            )
            : WithoutQuorum(diagnosis);
    }

    static ConditionValue WithoutQuorum(Diagnosis diagnosis)
    {
        var responding = diagnosis.View.Reports.Count;
        var members = diagnosis.Members.Count;
        return ConditionValue.False(
            Reason.NoQuorum,
            responding < MemberList.Quorum(members)
                ? $"{responding} of {members} members respond, which is not a quorum"
                : $"{responding} of {members} members respond, but no leader served a read in time; the members may be"
                    + $" electing a leader, unable to reach each other, or very slow. See also the CertificatesReady"
                    + $" condition"
        );
    }
}
