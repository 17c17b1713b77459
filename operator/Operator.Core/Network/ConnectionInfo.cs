using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Core.Network;

/// <summary>Reports the endpoints and the Secret that clients use to connect.</summary>
static class ConnectionInfo
{
    public static IReadOnlyList<string>? Endpoints(ClusterView view)
    {
        if (!view.IsBootstrapped)
            return null;
        var service = view.Services.FirstOrDefault(service =>
            view.Owns(service) && service.Metadata.Name == Names.ClientService(view.Name)
        );
        var external = service
            ?.Status?.LoadBalancer?.Ingress?.Select(ingress => ingress.Hostname ?? ingress.Ip)
            .OfType<string>()
            ?? [];
        return
        [
            .. external
                .Prepend($"{Names.ClientService(view.Name)}.{view.Namespace}.svc")
                .Select(host => host.Contains(':', StringComparison.Ordinal) ? $"[{host}]" : host)
                .Select(host => $"{ClientModes.ClientScheme(view)}://{host}:{Ports.Client}"),
        ];
    }

    public static string? SecretName(ClusterView view) =>
        view.Spec.Issuer(TlsSide.Client).Provided is null && ClientModes.ClientScheme(view) == "https"
            ? SecretNames.Applications(view.Name)
            : null;
}
