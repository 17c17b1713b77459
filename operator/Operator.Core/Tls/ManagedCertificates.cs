using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Api.Schema;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Certificates that cert-manager signs: the operator makes Certificate objects, and reads the Secrets that
/// come of them.</summary>
public static class ManagedCertificates
{
    /// <summary>On a Secret: the Certificate that cert-manager keeps it for.</summary>
    public const string NameAnnotation = "cert-manager.io/certificate-name";

    /// <summary>One object a pass. Those that are missing at once; those that have to change one after the other: the
    /// next when each before it is signed and its member was seen to show it.</summary>
    internal static Decision? Next(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        if (view.Tls.CertificatesError is not null)
            return null;
        // Left by a selfSigned issuer. cert-manager would write into it, and it would still count as the operator's.
        var former = DesiredCertificate
            .OfAll(diagnosis, side)
            .Select(wanted => view.Secret(wanted.Secret)?.Metadata)
            .Where(secret => secret is { DeletionTimestamp: null })
            .Select(secret => new DeleteSecret(secret!.Name, secret.Uid));
        if (view.First(former) is { } delete)
            return delete;
        string? waiting = null;
        var missing = DesiredCertificate
            .OfAll(diagnosis, side)
            .Where(wanted => view.Tls.Certificates.All(item => item.Metadata.Name != wanted.Secret))
            .Select(wanted => new Step.Apply(Build(view.Cluster, wanted)));
        if (view.First(missing) is { } make)
            return make;
        foreach (var wanted in DesiredCertificate.OfAll(diagnosis, side))
        {
            var rendered = Build(view.Cluster, wanted);
            var there = view.Tls.Certificates.First(item => item.Metadata.Name == rendered.Metadata.Name);
            if (ChildObject.Keep(rendered, [there]) is { } apply)
                return waiting is null || Drift.IsOn(there)
                    ? apply
                    : new Decision.Decline(
                        TlsReasons.CertificateNotLoaded,
                        $"{waiting}; Certificate {wanted.Secret} changes after it"
                    );
            waiting ??= Pending(wanted, there, view.Tls.ExternalSecrets.GetValueOrDefault(wanted.Secret))
                ?? NotLoaded(diagnosis, wanted);
        }

        return null;
    }

    static string? NotLoaded(Diagnosis diagnosis, DesiredCertificate wanted) =>
        wanted.Member is { } name
        && diagnosis.Find(name.ToString()) is { Pod: not null }
        && !CertificateReport.Loaded(diagnosis.View, name, wanted.Side)
            ? $"{name} has yet to show its {wanted.Side.Word()} certificate of Secret {wanted.Secret}"
            : null;

    /// <summary>Why cert-manager has not signed it as it is wanted now; null when it has.</summary>
    static string? Pending(DesiredCertificate wanted, ManagedCertificate? managed, V1Secret? secret)
    {
        var ready = Conditions.Find(managed?.Status?.Conditions, "Ready");
        var behind =
            ready is not null && (ready.Status != "True" || ready.ObservedGeneration < managed!.Metadata.Generation);
        if (!behind && CertificateSecret.Leaf(secret) is not null)
            return null;
        var says = ready is { Status: not "True" }
            ? $"it says {ready.Reason}: {ready.Message}"
            : "it has said nothing yet";
        return $"cert-manager has yet to sign Certificate {wanted.Secret}; {says}";
    }

    /// <summary>What is not there yet, or holds no more; null when all is well.</summary>
    public static (Reason Reason, string Message)? Flaw(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        if (view.Tls.CertificatesError is { } refused)
            return (refused.Reason, $"spec.tls.{side.Word()}.issuer.certManager: {refused.Message}");
        foreach (var wanted in DesiredCertificate.OfAll(diagnosis, side))
        {
            var secret = view.Tls.ExternalSecrets.GetValueOrDefault(wanted.Secret);
            var pending = Pending(
                wanted,
                view.Tls.Certificates.FirstOrDefault(item => item.Metadata.Name == wanted.Secret),
                secret
            );
            if (pending is not null && CertificateSecret.Leaf(secret) is null)
                return (TlsReasons.CertificatePending, pending);
            if (OwnedSecret.Text(secret, CertificateSecret.AuthorityEntry) is null)
                return (
                    Reason.SecretInvalid,
                    $"Secret {wanted.Secret} has no ca.crt: its issuer does not tell whom to trust, so it"
                        + " cannot serve here"
                );
            if (CertificateValidation.Of(secret!, view.ObservedAt, serves: wanted.Member is not null) is { } flaw)
                return (flaw.Reason, pending is null ? flaw.Message : $"{flaw.Message}; {pending}");
            if (pending is not null)
                return (TlsReasons.CertificatePending, pending);
        }

        return null;
    }

    /// <summary>Whether cert-manager keeps this Secret for the Certificate of that name.</summary>
    internal static bool IsOf(V1Secret secret, string certificate) =>
        secret.GetAnnotation(NameAnnotation) == certificate;

    public static ManagedCertificate Build(StoreCluster cluster, DesiredCertificate wanted)
    {
        var spec = cluster.Spec.Issuer(wanted.Side).CertManager!;
        var addresses = wanted.Names.Where(Names.IsAddress).ToList();
        return ChildObject.Complete(
            cluster,
            new ManagedCertificate
            {
                Metadata = new V1ObjectMeta { Name = wanted.Secret },
                Spec = new ManagedCertificateSpec
                {
                    SecretName = wanted.Secret,
                    SecretTemplate = new ManagedSecretTemplate
                    {
                        Labels = UserLabels.Under(
                            Labels.Selector(cluster.Metadata.Name),
                            cluster.Spec.InheritedMetadata?.Labels
                        ),
                    },
                    CommonName = wanted.CommonName,
                    DnsNames = wanted.Names.Count > addresses.Count ? [.. wanted.Names.Except(addresses)] : null,
                    IpAddresses = addresses.Count > 0 ? addresses : null,
                    Duration = $"{spec.ValidityHours}h",
                    // Members are both servers and clients of their peers.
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

/// <summary>cert-manager's Certificate, as far as the operator writes it.</summary>
[Resource("cert-manager.io", "v1", "Certificate", "certificates")]
public sealed record ManagedCertificate : IKubernetesObject<V1ObjectMeta>
{
    public string ApiVersion { get; set; } = "cert-manager.io/v1";

    public string Kind { get; set; } = "Certificate";

    public V1ObjectMeta Metadata { get; set; } = new();

    public required ManagedCertificateSpec Spec { get; init; }

    /// <summary>cert-manager's to write.</summary>
    public ManagedCertificateStatus? Status { get; init; }
}

public sealed record ManagedCertificateStatus
{
    public IReadOnlyList<V1Condition>? Conditions { get; init; }
}

public sealed record ManagedCertificateSpec : OpenSpec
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

/// <summary>By its label the operator finds the Secret that comes of it.</summary>
public sealed record ManagedSecretTemplate : OpenSpec
{
    public IReadOnlyDictionary<string, string>? Labels { get; init; }
}

public sealed record ManagedCertificateKey : OpenSpec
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
