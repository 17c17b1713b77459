using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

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
            ClientService.Build(view.Cluster, Exposure.ClientService(view)),
        ];
        return view.First(rendered.Select(service => ChildObject.Keep(service, view.Services)?.Step).OfType<Step>());
    }

    /// <summary>Before the first member is made: it would be open to everybody until then.</summary>
    public static Decision? Policy(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Network.Peers is not { } peers)
            return null;
        return view.Spec.Network.Policy == NetworkSpec.None
            ? ChildObject.Remove(view.Network.Policies, Names.Network(view.Name))
            : ChildObject.Keep(MemberNetwork.Build(view, peers), view.Network.Policies);
    }
}
