using k8s;
using k8s.Models;

namespace Operator.Core;

/// <summary>Containers that a spec adds, with what Kubernetes' restricted profile asks of each container and the spec
/// leaves open.</summary>
static class HardenedContainer
{
    public static IEnumerable<V1Container> Of(IReadOnlyList<V1Container>? containers) =>
        (containers ?? []).Select(container =>
        {
            // A copy: the spec itself is the user's.
            var hardened = KubernetesJson.Deserialize<V1Container>(KubernetesJson.Serialize(container));
            var security = hardened.SecurityContext ??= new V1SecurityContext();
            // Kubernetes refuses it beside these.
            if (security.Privileged != true && security.Capabilities?.Add?.All(IsRestricted) != false)
                security.AllowPrivilegeEscalation ??= false;
            security.Capabilities ??= new V1Capabilities();
            if (security.Privileged != true)
                security.Capabilities.Drop ??= ["ALL"];
            return hardened;
        });

    /// <summary>Whether the restricted profile lets a container have this capability.</summary>
    public static bool IsRestricted(string capability) => capability == "NET_BIND_SERVICE";
}
