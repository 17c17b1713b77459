using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Api.Schema;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>
/// Manages certificates that cert-manager issues. The operator creates Certificate objects, and the resulting
/// Secrets are the sources of the <see cref="CertificateCopies"/>.
/// </summary>
public static class ManagedCertificates
{
    /// <summary>The Secret annotation that names the Certificate for which cert-manager maintains the Secret.</summary>
    public const string NameAnnotation = "cert-manager.io/certificate-name";

    /// <summary>
    /// Applies at most one Certificate per reconcile. Missing Certificates are created without waiting. Changed
    /// Certificates are updated one at a time. Each update waits until all previous certificates have been issued and
    /// their members present them.
    /// </summary>
    internal static Decision? Next(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        if (view.Tls.CertificatesError is not null)
            return null;
        string? waiting = null;
        var missing = DesiredCertificate
            .All(diagnosis, side)
            .Where(desired => view.Tls.Certificates.All(item => item.Metadata.Name != desired.Secret))
            .Select(desired => new Step.Apply(Build(view.Cluster, desired)));
        if (view.NextStep(missing) is { } create)
            return create;
        foreach (var desired in DesiredCertificate.All(diagnosis, side))
        {
            var rendered = Build(view.Cluster, desired);
            var existing = view.Tls.Certificates.First(item => item.Metadata.Name == rendered.Metadata.Name);
            if (ChildObject.Ensure(rendered, [existing]) is { } apply)
                return
                    waiting is null
                    || Drift.HasDrifted(existing)
                    || existing.Spec.SecretName != rendered.Spec.SecretName
                    ? apply
                    : new Decision.Decline(
                        TlsReasons.CertificateNotLoaded,
                        $"{waiting}; Certificate {desired.Secret} will be updated afterwards"
                    );
            waiting ??= Pending(desired, existing, Source(view, desired)) ?? NotLoaded(diagnosis, desired);
        }

        return null;
    }

    static V1Secret? Source(ClusterView view, DesiredCertificate desired) =>
        view.Tls.ExternalSecrets.GetValueOrDefault(SecretNames.Issued(desired.Secret));

    static string? NotLoaded(Diagnosis diagnosis, DesiredCertificate desired) =>
        desired.Member is { } name
        && diagnosis.Find(name.ToString()) is { Pod: not null }
        && (!CertificateReport.IsLoaded(diagnosis.View, name, desired.Side) || !IsCopied(diagnosis.View, desired))
            ? $"{name} does not present the {desired.Side.ToName()} certificate from Secret {desired.Secret} yet"
            : null;

    /// <summary>Returns whether the copy is current, or a CA rotation is holding it back.</summary>
    static bool IsCopied(ClusterView view, DesiredCertificate desired) =>
        view.Status.Rotation(desired.Side) is not null
        || CertificateSecret.Leaf(view.Copy(desired.Secret))?.Pem == CertificateSecret.Leaf(Source(view, desired))?.Pem;

    /// <summary>
    /// Returns why cert-manager has not issued the current version of a Certificate, or <c>null</c> if it has.
    /// </summary>
    static string? Pending(DesiredCertificate desired, ManagedCertificate? managed, V1Secret? secret)
    {
        var ready = Conditions.Find(managed?.Status?.Conditions, "Ready");
        var behind =
            ready is not null && (ready.Status != "True" || ready.ObservedGeneration < managed!.Metadata.Generation);
        if (!behind && CertificateSecret.Leaf(secret) is not null)
            return null;
        var detail = ready is { Status: not "True" }
            ? $"it reports {ready.Reason}: {ready.Message}"
            : "it has not reported a status yet";
        return $"waiting for cert-manager to issue Certificate {desired.Secret}; {detail}";
    }

    /// <summary>
    /// Returns the reason and message for a certificate that is pending or invalid, or <c>null</c> if all certificates
    /// are valid.
    /// </summary>
    public static (Reason Reason, string Message)? FindProblem(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        if (view.Tls.CertificatesError is { } rejected)
            return (rejected.Reason, $"spec.tls.{side.ToName()}.issuer.certManager: {rejected.Message}");
        foreach (var desired in DesiredCertificate.All(diagnosis, side))
        {
            var secret = Source(view, desired);
            var pending = Pending(
                desired,
                view.Tls.Certificates.FirstOrDefault(item => item.Metadata.Name == desired.Secret),
                secret
            );
            if (pending is not null && CertificateSecret.Leaf(secret) is null)
                return (TlsReasons.CertificatePending, pending);
            if (OwnedSecret.Text(secret, CertificateSecret.CAEntry) is null && view.Spec.TrustBundle(side) is null)
                return (
                    Reason.SecretInvalid,
                    $"Secret {secret!.Name()} has no ca.crt; its issuer does not provide a CA certificate, so set"
                        + $" spec.tls.{side.ToName()}.trustBundle"
                );
            if (
                CertificateValidation.Validate(view, side, secret!, isServer: desired.Member is not null) is { } problem
            )
                return (problem.Reason, pending is null ? problem.Message : $"{problem.Message}; {pending}");
            if (pending is not null)
                return (TlsReasons.CertificatePending, pending);
        }

        return null;
    }

    /// <summary>Returns whether cert-manager has written this Secret for one of the operator's Certificates.</summary>
    internal static bool IsIssued(V1Secret secret) =>
        secret.GetAnnotation(NameAnnotation) == SecretNames.WithoutIssuedSuffix(secret.Name());

    public static ManagedCertificate Build(StoreCluster cluster, DesiredCertificate desired)
    {
        var spec = cluster.Spec.Issuer(desired.Side).CertManager!;
        var addresses = desired.Names.Where(Names.IsAddress).ToList();
        return ChildObject.Complete(
            cluster,
            new ManagedCertificate
            {
                Metadata = new V1ObjectMeta { Name = desired.Secret },
                Spec = new ManagedCertificateSpec
                {
                    SecretName = SecretNames.Issued(desired.Secret),
                    SecretTemplate = new ManagedSecretTemplate
                    {
                        Labels = UserLabels.Merge(
                            Labels.Selector(cluster.Metadata.Name),
                            cluster.Spec.InheritedMetadata?.Labels
                        ),
                    },
                    CommonName = desired.CommonName,
                    DnsNames = desired.Names.Count > addresses.Count ? [.. desired.Names.Except(addresses)] : null,
                    IpAddresses = addresses.Count > 0 ? addresses : null,
                    Duration = $"{spec.ValidityHours}h",
                    // A member acts as both a server and a client in connections with its peers.
                    Usages = ["digital signature", "server auth", "client auth"],
                    PrivateKey = new()
                    {
                        Algorithm = "ECDSA",
                        Size = 256,
                        RotationPolicy = "Always",
                    },
                    IssuerRef = new ManagedCertificateIssuer
                    {
                        Name = spec.IssuerRef.Name,
                        Kind = spec.IssuerRef.Kind,
                        Group = spec.IssuerRef.Group,
                    },
                },
            }
        );
    }
}

/// <summary>The subset of cert-manager's Certificate resource that the operator uses.</summary>
[Resource("cert-manager.io", "v1", "Certificate", "certificates")]
public sealed record ManagedCertificate : IKubernetesObject<V1ObjectMeta>
{
    public string ApiVersion { get; set; } = "cert-manager.io/v1";

    public string Kind { get; set; } = "Certificate";

    public V1ObjectMeta Metadata { get; set; } = new();

    public required ManagedCertificateSpec Spec { get; init; }

    /// <summary>The status, which cert-manager writes.</summary>
    public ManagedCertificateStatus? Status { get; init; }
}

public sealed record ManagedCertificateStatus
{
    public IReadOnlyList<V1Condition>? Conditions { get; init; }
}

public sealed record ManagedCertificateSpec : ExtensibleSpec
{
    public required string SecretName { get; init; }

    public ManagedSecretTemplate? SecretTemplate { get; init; }

    public string? CommonName { get; init; }

    public IReadOnlyList<string>? DnsNames { get; init; }

    public IReadOnlyList<string>? IpAddresses { get; init; }

    public string? Duration { get; init; }

    public IReadOnlyList<string>? Usages { get; init; }

    public ManagedCertificateKey? PrivateKey { get; init; }

    public required ManagedCertificateIssuer IssuerRef { get; init; }
}

/// <summary>
/// The template for the Secret that cert-manager creates. The template sets the label that the operator uses to find
/// the Secret.
/// </summary>
public sealed record ManagedSecretTemplate : ExtensibleSpec
{
    public IReadOnlyDictionary<string, string>? Labels { get; init; }
}

public sealed record ManagedCertificateKey : ExtensibleSpec
{
    public string? Algorithm { get; init; }

    public int? Size { get; init; }

    public string? RotationPolicy { get; init; }
}

public sealed record ManagedCertificateIssuer
{
    public required string Name { get; init; }

    public string? Kind { get; init; }

    public string? Group { get; init; }
}
