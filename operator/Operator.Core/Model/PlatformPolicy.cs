using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The operator's flags that protect other namespaces from a StoreCluster.</summary>
/// <remarks>The namespace is the trust boundary: writing a StoreCluster is equivalent to the edit role there. Rules
/// about images, pods and annotations belong in Pod Security Admission and admission policies, not here. In the lists
/// of issuers and URLs, a trailing <c>*</c> matches any suffix.</remarks>
public sealed record PlatformPolicy
{
    /// <summary>Shared issuers, as KIND/NAME, that may sign client-facing certificates; null allows all.</summary>
    public IReadOnlyList<string>? Issuers { get; init; }

    /// <summary>Like <see cref="Issuers"/>, for peer certificates, whose holders can take part in Raft.</summary>
    public IReadOnlyList<string>? PeerIssuers { get; init; }

    /// <summary>DNS suffixes and IP addresses that may be requested from a shared issuer. Null allows every name that
    /// does not belong to another namespace.</summary>
    public IReadOnlyList<string>? DnsSuffixes { get; init; }

    /// <summary>The DNS domain of this Kubernetes cluster, needed to recognize other namespaces' names.</summary>
    public string ClusterDomain { get; init; } = "cluster.local";

    /// <summary>Snapshot URLs that may resolve to a private address.</summary>
    public IReadOnlyList<string> SnapshotUrls { get; init; } = [];

    /// <summary>The platform assigns user IDs per namespace and rejects others, as OpenShift does.</summary>
    public bool PlatformUsers { get; init; }

    /// <summary>Null when the spec is allowed; otherwise which fields are not, and what to do.</summary>
    public string? Check(ClusterView view) =>
        SpecValidation.Together(Issuer(view.Spec, TlsSide.Client), Issuer(view.Spec, TlsSide.Peer), ExtraSans(view));

    /// <summary>Matches the normalized URL, because dot segments could leave an allowed path.</summary>
    internal bool AllowsPrivateAddress(string snapshotUrl) =>
        Uri.TryCreate(snapshotUrl, UriKind.Absolute, out var parsed) && Allows(SnapshotUrls, parsed.AbsoluteUri);

    static bool Allows(IReadOnlyList<string>? allowed, string name) =>
        allowed is null
        || allowed.Any(entry =>
            entry.EndsWith('*') ? name.StartsWith(entry[..^1], StringComparison.Ordinal) : name == entry
        );

    /// <summary>Any issuer but cert-manager's namespaced Issuer: the scope of external kinds is unknown.</summary>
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
            : $"spec.tls.{side.Word()}.issuer.certManager.issuerRef is {name}, which other namespaces can use too;"
                + $" use an Issuer in this namespace, or ask an administrator to allow it (--allowed-{flag})";
    }

    /// <summary>IP addresses never invalidate a spec: a Service gets its address only after the spec is applied. Until
    /// then, certificates omit them.</summary>
    string? ExtraSans(ClusterView view) =>
        (view.Spec.Tls.ExtraSans ?? [])
            .Where(name => !Names.IsAddress(name))
            .Select(name =>
                Objection(view, name) is { } objection
                    ? $"spec.tls.extraSANs has \"{name}\", which {objection}; remove it"
                    : null
            )
            .FirstOrDefault(error => error is not null);

    /// <summary>Why a name or address may not be requested from a shared issuer; null when it may. A certificate from
    /// a CA that other namespaces trust would let a member impersonate the owner of the name.</summary>
    internal string? Objection(ClusterView view, string name)
    {
        if (SharedIssuer(view.Spec, TlsSide.Client) is null)
            return null;
        if (Names.IsAddress(name))
            return IsOfOwnService(view, name) || DnsSuffixes?.Contains(name) == true
                ? null
                : "no Service of this StoreCluster has (--allowed-dns-suffixes)";
        if (IsOfAnotherNamespace(name, view.Namespace))
            return "is a name of another namespace";
        // The list also holds IP addresses, which do not restrict names.
        var suffixes = DnsSuffixes?.Where(suffix => !Names.IsAddress(suffix)).ToList() ?? [];
        return suffixes.Count > 0 && !suffixes.Any(suffix => IsBelow(name, suffix))
            ? $"is not below {string.Join(" or ", suffixes)} (--allowed-dns-suffixes)"
            : null;
    }

    static bool IsOfOwnService(ClusterView view, string address) =>
        view.Services.Any(service =>
            view.Owns(service)
            && (
                service.Spec?.ClusterIPs?.Contains(address) == true
                || service.Status?.LoadBalancer?.Ingress?.Any(ingress =>
                    string.Equals(ingress.Ip, address, StringComparison.OrdinalIgnoreCase)
                ) == true
            )
        );

    /// <summary>Recognizes names of the cluster DNS, such as vault.vault.svc. A name with two labels is ambiguous;
    /// only --allowed-dns-suffixes excludes it.</summary>
    bool IsOfAnotherNamespace(string name, string @namespace)
    {
        var host = name.TrimEnd('.').ToLowerInvariant();
        // Other names in the domain may belong to the organization.
        var domain = new[] { ".cluster.local", $".{ClusterDomain}" }.FirstOrDefault(end =>
            host.EndsWith($".svc{end}", StringComparison.Ordinal)
            || host.EndsWith($".pod{end}", StringComparison.Ordinal)
        );
        var labels = host[..^(domain?.Length ?? 0)].Split('.');
        if (labels is [.., var of, "svc" or "pod"])
            return of != @namespace;
        return labels.Length == 1 || labels[^1] is "svc" or "pod" or "local" or "localhost";
    }

    static bool IsBelow(string name, string suffix) =>
        name == suffix.TrimStart('.') || name.EndsWith("." + suffix.TrimStart('.'), StringComparison.Ordinal);
}
