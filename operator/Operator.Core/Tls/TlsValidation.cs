using Operator.Api;

namespace Operator.Core.Tls;

/// <summary>The checks of spec.tls that CEL in Kubernetes 1.29 cannot express.</summary>
static class TlsValidation
{
    /// <summary>Names must be in canonical form. Otherwise they would never match those in the certificate, which
    /// would be reissued on every reconcile.</summary>
    public static string? Check(StoreCluster cluster)
    {
        foreach (var name in cluster.Spec.Tls.ExtraSans ?? [])
        {
            var host = name.StartsWith("*.", StringComparison.Ordinal) ? name[2..] : name;
            var kind = Uri.CheckHostName(host);
            if (kind is UriHostNameType.Unknown or UriHostNameType.Basic)
                return $"spec.tls.extraSANs has \"{name}\", which is neither a DNS name nor an address";
            var canonical = new Uri(kind == UriHostNameType.IPv6 ? $"https://[{host}]" : $"https://{host}").IdnHost;
            if (canonical != host)
                return $"spec.tls.extraSANs has \"{name}\"; write it \"{(host == name ? "" : "*.")}{canonical}\"";
        }

        return null;
    }
}
