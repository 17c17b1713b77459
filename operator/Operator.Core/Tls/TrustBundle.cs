using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>The CAs that the user adds with spec.tls.client.trustBundle or spec.tls.peer.trustBundle.</summary>
/// <param name="Problem">Why the bundle is unusable. No CA is removed from the members while it is.</param>
public sealed record TrustBundle(IReadOnlyList<TrustedCA> CAs, (Reason Reason, string Message)? Problem = null)
{
    /// <summary>
    /// The maximum size of a bundle. Every certificate Secret contains it, and the operator reads at most 1 MiB of
    /// Secrets per cluster.
    /// </summary>
    const int MaxBytes = 32 << 10;

    public static readonly TrustBundle None = new([]);

    /// <param name="entries">The entries of the ConfigMap or Secret, or <c>null</c> if it does not exist.</param>
    public static TrustBundle Read(TrustBundleSpec spec, TlsSide side, IDictionary<string, byte[]>? entries)
    {
        var key = (spec.ConfigMap ?? spec.Secret)!.Key;
        var subject = Describe(spec, side);
        if (entries is null)
            return new([], (Reason.SecretMissing, $"{subject} does not exist; create it with the key {key}"));
        if (!entries.TryGetValue(key, out var pem) || pem is null || TrustedCA.In(pem) is not [_, ..] cas)
            return new([], (Reason.SecretInvalid, $"{subject} must have PEM certificates in the key {key}"));
        return CheckSize(cas, subject) is { } tooLarge ? new([], tooLarge) : new(cas);
    }

    public static TrustBundle Unreadable(TrustBundleSpec spec, TlsSide side, string error) =>
        new([], (TlsReasons.SecretsUnreadable, $"{Describe(spec, side)} cannot be read: {error}"));

    internal static (Reason Reason, string Message)? CheckSize(IEnumerable<TrustedCA> cas, string subject) =>
        TrustedCA.Join(cas).Length > MaxBytes
            ? (
                Reason.SecretInvalid,
                $"{subject} has more than {MaxBytes >> 10} KiB of CAs; keep only those that sign the certificates of"
                    + " this cluster and its clients"
            )
            : null;

    /// <summary>Returns ca.crt for the certificates that a self-signed CA issues. That CA comes first.</summary>
    internal static string ForSelfSigned(Diagnosis diagnosis, TlsSide side, CertificateAuthority ca)
    {
        var view = diagnosis.View;
        var bundle = view.TrustBundle(side);
        var added = bundle.Problem is null
            ? bundle.CAs
            : DesiredCertificate
                .IssuedByOperator(diagnosis, side)
                .SelectMany(desired => TrustedCA.In(view.Secret(desired.Secret)))
                .Where(kept => kept.KeyId != view.Status.Rotation(side)?.Replaces);
        var own = ca.Bundle;
        return own
            + TrustedCA.Join(
                added.Where(one => !view.IsDistrusted(one.KeyId) && !own.Contains(one.Pem, StringComparison.Ordinal))
            );
    }

    static string Describe(TrustBundleSpec spec, TlsSide side) =>
        (spec.ConfigMap is { } map ? $"ConfigMap {map.Name}" : $"Secret {spec.Secret!.Name}")
        + $", referenced by spec.tls.{side.ToName()}.trustBundle,";
}
