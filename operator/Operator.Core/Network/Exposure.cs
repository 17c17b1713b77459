using k8s.Models;
using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Network;

/// <summary>
/// Prevents members that accept anonymous clients from being exposed outside Kubernetes, unless the spec allows it. A
/// CEL rule validates the spec, but that is not sufficient, because pods keep running with the previous spec until a
/// rolling update restarts them.
/// </summary>
static class Exposure
{
    public static bool IsAllowed(ClusterView view) =>
        view.Spec.Services.AllowUnauthenticated || view.MemberPodSpecs.All(Authenticates);

    /// <summary>
    /// Returns the spec of the client Service. The type is forced to ClusterIP while external access is not allowed.
    /// </summary>
    public static ClientServiceSpec ClientService(ClusterView view) =>
        IsAllowed(view)
            ? view.Spec.Services.Client
            : view.Spec.Services.Client with
            {
                Type = ClientServiceSpec.ClusterIp,
                LoadBalancerSourceRanges = null,
                LoadBalancerClass = null,
                ExternalTrafficPolicy = null,
            };

    static bool Authenticates(V1PodSpec? pod) =>
        ClientModes.FromPod(pod) is null or ClientTlsSpec.Mutual || MemberAuth.IsRequired(pod);
}
