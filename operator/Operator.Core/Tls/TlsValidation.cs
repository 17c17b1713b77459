using Operator.Api;

namespace Operator.Core.Tls;

/// <summary>Runs the checks of spec.tls that CEL in Kubernetes 1.29 cannot express.</summary>
static class TlsValidation
{
    /// <summary>
    /// Checks that extra SANs are in canonical form. A non-canonical name would never match the names in the
    /// certificate, so the certificate would be reissued on every reconcile.
    /// </summary>
    public static string? Check(StoreCluster cluster)
    {
        foreach (var name in cluster.Spec.Tls.ExtraSans ?? [])
        {
            var host = name.StartsWith("*.", StringComparison.Ordinal) ? name[2..] : name;
            var kind = Uri.CheckHostName(host);
            if (kind is UriHostNameType.Unknown or UriHostNameType.Basic)
                return $"spec.tls.extraSANs contains \"{name}\", which is neither a DNS name nor an IP address";
            var canonical = new Uri(kind == UriHostNameType.IPv6 ? $"https://[{host}]" : $"https://{host}").IdnHost;
            if (canonical != host)
                return $"spec.tls.extraSANs contains \"{name}\"; use the canonical form"
                    + $" \"{(host == name ? "" : "*.")}{canonical}\"";
        }

        return null;
    }
}
