using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Reports which CAs the members trust, and where spec.tls.distrustedCAs cannot remove one.</summary>
/// <remarks>
/// Members have no deny list. An intermediate CA that was removed from their bundle is still accepted if a client sends
/// it and its issuer is trusted. Such a CA stays in status.tls.trustedCAs, which is then the only record of its issuer.
/// </remarks>
static class TrustReport
{
    const int MaxTrustedCAs = 64,
        MaxSubjectLength = 200;

    public static IEnumerable<TrustedCAStatus> TrustedCAs(Diagnosis diagnosis) =>
        TlsSides.All.SelectMany(side => TrustedCAs(diagnosis, side));

    /// <summary>Describes a distrusted CA that is still accepted and the remedy, or returns <c>null</c>.</summary>
    public static string? DescribeRemainingTrust(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Spec.Tls.DistrustedCAs is null or [])
            return null;
        if (TrustedCAs(diagnosis).FirstOrDefault(ca => ca.TrustedThrough is not null) is { } intermediate)
            return $"CA {intermediate.KeyId} is in spec.tls.distrustedCAs, but the {intermediate.Port} port still"
                + " accepts its certificates, because it trusts the CA that signed it; put the intermediate CAs that"
                + $" you use in ca.crt or the trust bundle, and add {intermediate.TrustedThrough} to"
                + " spec.tls.distrustedCAs";
        return
            view.Tls.LinkSecrets.FirstOrDefault(secret => TrustedCA.In(secret).Any(ca => view.IsDistrusted(ca.KeyId)))
                is { } link
            ? $"Secret {link.Name()}, which the members use for replication, contains a CA that is in"
                + " spec.tls.distrustedCAs; remove that CA from its ca.crt"
            : null;
    }

    static IEnumerable<TrustedCAStatus> TrustedCAs(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        var bundle = diagnosis
            .Members.SelectMany(member => TrustedCA.In(view.MemberCertificate(member.Name, side)))
            .Distinct()
            .Take(MaxTrustedCAs)
            .ToList();
        var remaining = bundle.FindAll(ca => !view.IsDistrusted(ca.KeyId));
        var listed = bundle.Select(ca => new TrustedCAStatus
        {
            Port = side.ToName(),
            KeyId = ca.KeyId,
            Subject = BoundedText.Truncate(ca.Subject, MaxSubjectLength),
            NotAfter = ca.NotAfter,
            TrustedThrough = view.IsDistrusted(ca.KeyId)
                ? CertificateValidation.FindIssuer(ca, remaining, view.ObservedAt)?.KeyId
                : null,
        });
        // While a restore replaces the members, they have no bundle yet.
        var removed =
            from ca in view.Status.Tls?.TrustedCAs ?? []
            where ca.Port == side.ToName() && ca.TrustedThrough is not null && view.IsDistrusted(ca.KeyId)
            where ca.NotAfter > view.ObservedAt && !bundle.Exists(other => other.KeyId == ca.KeyId)
            where bundle.Count == 0 || remaining.Exists(other => other.KeyId == ca.TrustedThrough)
            select ca;
        return listed.Concat(removed.Take(MaxTrustedCAs));
    }
}
