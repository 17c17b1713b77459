using k8s.Models;
using Operator.Api;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Network;

/// <summary>Applies the Services and the NetworkPolicy.</summary>
static class NetworkRules
{
    public static Decision? Services(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        V1Service[] rendered =
        [
            PeerService.Build(view.Cluster),
            ClientService.Build(
                view.Cluster,
                Exposure.ClientService(view),
                Routing.IsByLabel(diagnosis),
                withholds: ClientOverlap.MembersWithoutOldCA(diagnosis).Count > 0
            ),
        ];
        return view.NextStep(
            rendered.Select(service => ChildObject.Ensure(service, view.Services)?.Step).OfType<Step>()
        );
    }

    /// <summary>
    /// Applies the NetworkPolicy. This rule runs before the first member is created, because that member would
    /// otherwise be reachable from every pod.
    /// </summary>
    public static Decision? Policy(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Network.Peers is not { } peers)
            return null;
        var (isEnabled, live) = (view.Spec.Network.Policy != NetworkSpec.None, view.Network.Policies);
        var members = isEnabled
            ? ChildObject.Ensure(MemberNetworkPolicy.Build(view, peers), live)
            : ChildObject.Remove(live, Names.NetworkPolicy(view.Name));
        var agents =
            isEnabled && MemberNetworkPolicy.HasAgentPods(view)
                ? ChildObject.Ensure(MemberNetworkPolicy.BuildForAgents(view, peers), live)
                : ChildObject.Remove(live, Names.AgentNetworkPolicy(view.Name));
        return view.NextStep(new[] { members?.Step, agents?.Step }.OfType<Step>());
    }
}
