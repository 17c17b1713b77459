using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The operator settings that protect other namespaces from a StoreCluster.</summary>
/// <remarks>
/// The namespace is the trust boundary: permission to write a StoreCluster is equivalent to the edit role in its
/// namespace. Restrictions on images, pods and annotations belong in Pod Security Admission and admission policies. In
/// the lists of issuers and URLs, a trailing <c>*</c> matches any suffix.
/// </remarks>
public sealed record PlatformPolicy
{
    /// <summary>
    /// The shared issuers, as KIND/NAME, that may sign client-facing certificates. If <c>null</c>, all issuers are
    /// allowed.
    /// </summary>
    public IReadOnlyList<string>? Issuers { get; init; }

    /// <summary>
    /// The shared issuers that may sign peer certificates, in the same format as <see cref="Issuers"/>. Any holder of a
    /// peer certificate can participate in Raft.
    /// </summary>
    public IReadOnlyList<string>? PeerIssuers { get; init; }

    /// <summary>
    /// The DNS suffixes and IP addresses that may be requested from a shared issuer. If <c>null</c>, every name that
    /// does not belong to another namespace is allowed.
    /// </summary>
    public IReadOnlyList<string>? DnsSuffixes { get; init; }

    /// <summary>The DNS domain of this Kubernetes cluster, needed to recognize other namespaces' names.</summary>
    public string ClusterDomain { get; init; } = "cluster.local";

    /// <summary>The snapshot URLs that may resolve to a private address.</summary>
    public IReadOnlyList<string> SnapshotUrls { get; init; } = [];

    /// <summary>
    /// Whether the platform assigns a range of user IDs to each namespace and rejects other IDs, as OpenShift does.
    /// </summary>
    public bool PlatformUsers { get; init; }

    /// <summary>
    /// Returns a message that lists the disallowed fields and how to fix them, or <c>null</c> if the spec is allowed.
    /// </summary>
    public string? Check(ClusterView view) =>
        SpecValidation.Combine(Issuer(view.Spec, TlsSide.Client), Issuer(view.Spec, TlsSide.Peer), ExtraSans(view));

    /// <summary>
    /// Returns whether a snapshot URL may resolve to a private address. The URL is normalized first, because dot
    /// segments could escape an allowed path.
    /// </summary>
    internal bool AllowsPrivateAddress(string snapshotUrl) =>
        Uri.TryCreate(snapshotUrl, UriKind.Absolute, out var parsed) && Allows(SnapshotUrls, parsed.AbsoluteUri);

    static bool Allows(IReadOnlyList<string>? allowed, string name) =>
        allowed is null
        || allowed.Any(entry =>
            entry.EndsWith('*') ? name.StartsWith(entry[..^1], StringComparison.Ordinal) : name == entry
        );

    /// <summary>
    /// Returns the issuer if it is shared between namespaces, or <c>null</c> for cert-manager's namespaced Issuer kind.
    /// External issuer kinds are treated as shared, because their scope is unknown.
    /// </summary>
    static CertManagerIssuer? SharedIssuer(StoreClusterSpec spec, TlsSide side) =>
        spec.Issuer(side).CertManager?.IssuerRef is { } issuer and not { Kind: "Issuer", Group: "cert-manager.io" }
            ? issuer
            : null;

    string? Issuer(StoreClusterSpec spec, TlsSide side)
    {
        if (SharedIssuer(spec, side) is not { } issuer)
            return null;
        var name = $"{issuer.Kind}/{issuer.Name}";
        var (allowed, flag) = side == TlsSide.Peer ? (PeerIssuers, "peer-issuers") : (Issuers, "issuers");
        return Allows(allowed, name)
            ? null
            : $"spec.tls.{side.ToName()}.issuer.certManager.issuerRef is {name}, which is shared with other namespaces;"
                + $" use an Issuer in this namespace, or have an administrator allow this one (--allowed-{flag})";
    }

    /// <summary>
    /// Validates the DNS names in spec.tls.extraSANs. IP addresses never make a spec invalid, because a Service gets
    /// its address only after the spec is applied. An address is omitted from certificates until it is assigned.
    /// </summary>
    string? ExtraSans(ClusterView view) =>
        (view.Spec.Tls.ExtraSans ?? [])
            .Where(name => !Names.IsAddress(name))
            .Select(name =>
                CheckName(view, name) is { } violation
                    ? $"spec.tls.extraSANs contains \"{name}\", which {violation}; remove it"
                    : null
            )
            .FirstOrDefault(error => error is not null);

    /// <summary>
    /// Returns the reason why a name or address must not be requested from a shared issuer, or <c>null</c> if it is
    /// allowed. A certificate from a CA that other namespaces trust would let a member impersonate the owner of the
    /// name.
    /// </summary>
    internal string? CheckName(ClusterView view, string name)
    {
        if (SharedIssuer(view.Spec, TlsSide.Client) is null)
            return null;
        if (Names.IsAddress(name))
            return IsOwnServiceAddress(view, name) || DnsSuffixes?.Contains(name) == true
                ? null
                : "is not the address of a Service of this StoreCluster (--allowed-dns-suffixes)";
        if (BelongsToOtherNamespace(name, view.Namespace))
            return "belongs to another namespace";
        // The list also contains IP addresses, which do not restrict DNS names.
        var suffixes = DnsSuffixes?.Where(suffix => !Names.IsAddress(suffix)).ToList() ?? [];
        return suffixes.Count > 0 && !suffixes.Any(suffix => HasDomainSuffix(name, suffix))
            ? $"is not a subdomain of {string.Join(" or ", suffixes)} (--allowed-dns-suffixes)"
            : null;
    }

    static bool IsOwnServiceAddress(ClusterView view, string address) =>
        view.Services.Any(service =>
            view.Owns(service)
            && (
                service.Spec?.ClusterIPs?.Contains(address) == true
                || service.Status?.LoadBalancer?.Ingress?.Any(ingress =>
                    string.Equals(ingress.Ip, address, StringComparison.OrdinalIgnoreCase)
                ) == true
            )
        );

    /// <summary>
    /// Returns whether the name is a cluster DNS name of another namespace, such as vault.vault.svc. A name with two
    /// labels is ambiguous, and only --allowed-dns-suffixes can exclude it.
    /// </summary>
    bool BelongsToOtherNamespace(string name, string @namespace)
    {
        var host = name.TrimEnd('.').ToLowerInvariant();
        // Match only the svc and pod subdomains. Other names under the cluster domain may belong to the organization
        // rather than to Kubernetes.
        var domain = new[] { ".cluster.local", $".{ClusterDomain}" }.FirstOrDefault(end =>
            host.EndsWith($".svc{end}", StringComparison.Ordinal)
            || host.EndsWith($".pod{end}", StringComparison.Ordinal)
        );
        var labels = host[..^(domain?.Length ?? 0)].Split('.');
        if (labels is [.., var hostNamespace, "svc" or "pod"])
            return hostNamespace != @namespace;
        return labels.Length == 1 || labels[^1] is "svc" or "pod" or "local" or "localhost";
    }

    static bool HasDomainSuffix(string name, string suffix) =>
        name == suffix.TrimStart('.') || name.EndsWith("." + suffix.TrimStart('.'), StringComparison.Ordinal);
}
