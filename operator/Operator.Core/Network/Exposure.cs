using k8s.Models;
using Operator.Api;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Network;

/// <summary>Keeps members that serve anonymous clients inside Kubernetes, unless the spec allows otherwise. CEL
/// enforces this for the spec, but pods run the previous spec until a rolling update has restarted them.</summary>
static class Exposure
{
    public static bool IsAllowed(ClusterView view) =>
        view.Spec.Services.AllowUnauthenticated || view.MemberPodSpecs.All(Authenticates);

    /// <summary>The spec of the client Service as it may be applied now.</summary>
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
        ClientModes.Of(pod) is null or ClientTlsSpec.Mutual || MemberAuth.IsRequired(pod);
}
