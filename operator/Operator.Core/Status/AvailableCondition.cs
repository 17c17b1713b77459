using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Network;
using Operator.Core.Storage;

namespace Operator.Core.Status;

/// <summary>True when a quorum served a linearizable read in this reconcile, and the Service leads to it.</summary>
static class AvailableCondition
{
    public static ConditionValue Judge(Diagnosis diagnosis)
    {
        if (
            diagnosis.View.Auth?.Enabled == false
            && diagnosis.View.Pods.Any(pod => MemberAuth.IsRequired(pod.Spec))
            && AuthReadyCondition.Judge(diagnosis) is { } auth
        )
            return ConditionValue.False(
                auth.Reason,
                $"members reject clients until authentication is on: {auth.Message}"
            );
        if (diagnosis.View.Membership is not null && ClientService.Outage(diagnosis.View) is { } outage)
            return ConditionValue.False(Reason.NoEndpoints, outage);
        if (diagnosis.View.Membership is not null)
            return ConditionValue.True(
                Reason.QuorumAvailable,
                StorageCondition.Judge(diagnosis).Reason.IsAnyOf(Reason.NoSpace, Reason.MemoryFull)
                    ? "reads are answered; writes are refused, see StorageHealthy"
                    : "a linearizable read was answered"
            );
        if (!diagnosis.View.Formed)
            return ConditionValue.False(Reason.Bootstrapping, "the cluster has not formed yet");
        // Pods that the kubelet calls ready but that do not answer us: the fault may as well be ours or the network's.
        if (diagnosis.View.Reports.Count > 0)
            return Lost(diagnosis);
        if (diagnosis.Members.FirstOrDefault(member => member.Refusal is not null) is { } refusing)
            return ConditionValue.Unknown(
                Reason.AccessDenied,
                $"the members do not let the operator in, though they may serve clients: {refusing.Refusal}"
            );
        return diagnosis.Members.Any(member => member.Health.Reason == Reason.Unreachable)
            ? ConditionValue.Unknown(
                Reason.Unreachable,
                "no member answers the operator, though Kubernetes calls their pods ready, and clients may be served: "
                    + "look for a NetworkPolicy that keeps it out, and see CertificatesReady"
            )
            : Lost(diagnosis);
    }

    static ConditionValue Lost(Diagnosis diagnosis)
    {
        var (answer, members) = (diagnosis.View.Reports.Count, diagnosis.Members.Count);
        return ConditionValue.False(
            Reason.NoQuorum,
            answer < MemberList.Quorum(members)
                ? $"{answer} of {members} members answer, which is no quorum"
                : $"{answer} of {members} members answer, but no leader has answered a read in time: they elect"
                    + " one, do not reach one another, or are very slow, and see CertificatesReady"
        );
    }
}
