using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>
/// The Secrets that members, applications and the operator use if the user or cert-manager issues the client or peer
/// certificates. Each has a copy of a valid certificate, and all have the same trust bundle.
/// </summary>
/// <remarks>
/// Pods must not mount the issuer's Secrets, because an issuer replaces a certificate and its ca.crt in one write:
/// 1. The CA gets a new key, and the Secret of orders-1 is renewed. It contains only the new CA.
/// 2. orders-1 rejects the other members, and they reject it.
/// 3. The Secret of orders-2 is renewed, and no two members that were connected can reconnect.
/// A copy instead keeps its certificate until <see cref="ExternalRotation"/> has made the new CA trusted.
/// </remarks>
/// <param name="Bundle">The CAs that every copy must contain.</param>
/// <param name="Problem">Why no bundle can be written.</param>
sealed record CertificateCopies(
    IReadOnlyList<CertificateCopy> All,
    IReadOnlyList<TrustedCA> Bundle,
    (Reason Reason, string Message)? Problem
)
{
    /// <summary>How long before its expiry a certificate is replaced, even if the new CA is not trusted yet.</summary>
    static readonly TimeSpan LastChance = TimeSpan.FromMinutes(10);

    /// <summary>The copies whose source has a certificate from another CA.</summary>
    public IEnumerable<CertificateCopy> Changing => All.Where(copy => copy.Replaces is not null);

    public static CertificateCopies Read(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        var named = Names(diagnosis, side).ToList();
        var sources = named.ToDictionary(copy => copy, copy => ValidSource(view, side, copy));
        List<TrustedCA> wanted = [.. view.TrustBundle(side).CAs, .. sources.Values.SelectMany(TrustedCA.In)];
        List<TrustedCA> present = [.. named.SelectMany(copy => TrustedCA.In(view.Copy(copy.Secret)))];
        var known = TrustedCA.Join([.. wanted, .. present]);

        // A new member can use the current certificate of the others if it is valid for all members.
        AnchoredCertificate? Current(CertificateCopy copy) =>
            named
                .Where(other => other.Source == copy.Source && other.Member is not null)
                .Prepend(copy)
                .Select(other => view.Copy(other.Secret))
                .Concat(HeldCopies(view, side, copy))
                .Select(secret => Anchor(view, secret, copy.Member, known))
                .FirstOrDefault(current => current is not null);
        List<CertificateCopy> all =
        [
            .. named.Select(copy =>
                copy with
                {
                    Current = Current(copy),
                    Offered = Anchor(view, sources[copy], copy.Member, known),
                }
            ),
        ];

        var keepsAll =
            view.Status.Rotation(side) is { Phase: not RotationStatus.Retiring }
            || view.TrustBundle(side).Problem is not null
            || sources.ContainsValue(null);
        var inUse = all.Select(copy => copy.Current?.CA).OfType<TrustedCA>().Where(ca => !wanted.Exists(ca.IsSame));
        List<TrustedCA> bundle =
        [
            .. wanted.Concat(keepsAll ? present : inUse).Where(ca => !view.IsDistrusted(ca.KeyId)).Distinct(),
        ];
        return new(
            [.. all.Select(copy => copy with { Replaces = FindReplaced(view, side, copy, all) })],
            bundle,
            TrustBundle.CheckSize(bundle, $"the {side.ToName()} trust bundle, which combines ca.crt of all Secrets,")
        );
    }

    /// <summary>Returns the steps that bring the copies up to date, as far as a rotation allows.</summary>
    public IEnumerable<Step> Writes(ClusterView view, TlsSide side)
    {
        if (Bundle.Count == 0)
            yield break;
        var bundle = TrustedCA.Join(Bundle);
        foreach (var copy in All)
        {
            var live = view.Copy(copy.Secret);
            var next = MayCopy(view, side, copy) ? copy.Offered : null;
            // An expired certificate without a successor stays, because its member still needs the current bundle.
            if (((next ?? copy.Current)?.Leaf ?? CertificateSecret.Leaf(live)) is not { KeyPem: { } key } leaf)
                continue;
            if (
                CertificateSecret.Leaf(live)?.Pem == leaf.Pem
                && OwnedSecret.Text(live, CertificateSecret.CAEntry) == bundle
                && live!.GetAnnotation(Annotations.CopyOf) == copy.Source
            )
                continue;
            var secret = CertificateSecret.ForLeaf(view.Cluster, copy.Secret, leaf.Pem, key, bundle, view.ObservedAt);
            yield return new Step.Apply(MarkAsCopy(view, secret, copy.Source));
        }
    }

    /// <summary>
    /// Returns the steps that turn Secrets into copies after their Certificate has moved to another Secret. They are
    /// patched instead of recreated, because pods mount them and they may be the only record of the CA in use.
    /// </summary>
    public static IEnumerable<Step> TakeOver(Diagnosis diagnosis, TlsSide side) =>
        from copy in Desired(diagnosis, side)
        let view = diagnosis.View
        let live = view.Tls.ExternalSecrets.GetValueOrDefault(copy.Secret)
        where live is { Metadata.DeletionTimestamp: null } && ManagedCertificates.IsIssued(live)
        where view.Tls.CertificatesError is null && !ProvidedCertificates.Names(view.Spec).Contains(copy.Secret)
        where view.Tls.Certificates.All(certificate => certificate.Spec.SecretName != copy.Secret)
        let rendered = OwnedSecret.Build(view.Cluster, copy.Secret, live.Type, version: null, [])
        select new TakeOverSecret(live.Uid(), MarkAsCopy(view, rendered, copy.Source).Metadata);

    static V1Secret MarkAsCopy(ClusterView view, V1Secret secret, string source)
    {
        secret.SetAnnotation(Annotations.CopyOf, source);
        secret.Metadata.OwnerReferences = [Labels.Owner(view.Cluster)];
        return secret;
    }

    /// <summary>
    /// Returns the copies of the same source that an overlap holds back. They include those of the members that a
    /// restore has just replaced, whose successors would otherwise start with the new CA.
    /// </summary>
    static IEnumerable<V1Secret> HeldCopies(ClusterView view, TlsSide side, CertificateCopy copy) =>
        from secret in view.Secrets
        where view.Status.Rotation(side)?.Phase is RotationStatus.Announcing or RotationStatus.WaitingForClients
        where copy.Member is not null && secret.GetAnnotation(Annotations.CopyOf) == copy.Source
        where
            SecretNames.OwnerOf(view.Name, secret.Name()) is { } owner
            && SecretNames.Member(owner, side) == secret.Name()
        select secret;

    static bool MayCopy(ClusterView view, TlsSide side, CertificateCopy copy) =>
        copy.Replaces is null
        || view.IsDistrusted(copy.Replaces.KeyId)
        || copy.Current?.ExpiresAt - view.ObservedAt < LastChance
        || view.Status.Rotation(side)?.Phase switch
        {
            RotationStatus.WaitingForClients => copy.Member is null || copy.Current is null,
            RotationStatus.Reissuing => true,
            _ => false,
        };

    static TrustedCA? FindReplaced(ClusterView view, TlsSide side, CertificateCopy copy, List<CertificateCopy> all)
    {
        if (copy.Offered is not { CA: var offered })
            return null;
        if (copy.Current is { CA: var current })
            return current.IsSame(offered) ? null : current;
        // With cert-manager, a new member may be the first to get a certificate from a new CA. After a restore, only
        // the copies of the clients show which CA is in use.
        var inUse = all.FindAll(other => other.Current is not null);
        var others = inUse.Exists(other => other.Member is not null)
            ? inUse.FindAll(other => other.Member is not null)
            : inUse;
        return view.Spec.Issuer(side).CertManager is null || others.Exists(other => offered.IsSame(other.Current!.CA))
            ? null
            : others.FirstOrDefault()?.Current!.CA;
    }

    /// <summary>Returns the copies, except where the user or cert-manager maintains a Secret of that name.</summary>
    static IEnumerable<CertificateCopy> Names(Diagnosis diagnosis, TlsSide side) =>
        from copy in Desired(diagnosis, side)
        let view = diagnosis.View
        where !ProvidedCertificates.Names(view.Spec).Contains(copy.Secret)
        where
            view.Tls.ExternalSecrets.GetValueOrDefault(copy.Secret) is not { } live
            || !ManagedCertificates.IsIssued(live)
        select copy;

    static IEnumerable<CertificateCopy> Desired(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        foreach (var (_, secret, _, _, member) in DesiredCertificate.All(diagnosis, side))
        {
            if (view.Spec.Issuer(side).Provided is not { } provided)
                yield return new(secret, SecretNames.Issued(secret), member);
            else if (member is not null)
                yield return new(secret, provided.Member.Name, member);
            else if (secret == SecretNames.Operator(view.Name))
                yield return new(secret, ProvidedCertificates.OperatorSecretName(provided), member);
        }
    }

    static V1Secret? ValidSource(ClusterView view, TlsSide side, CertificateCopy copy) =>
        view.Tls.ExternalSecrets.GetValueOrDefault(copy.Source) is { } source
        && CertificateValidation.Validate(view, side, source, isServer: copy.Member is not null) is null
        && Covers(view, source, copy.Member)
            ? source
            : null;

    static AnchoredCertificate? Anchor(ClusterView view, V1Secret? secret, MemberName? member, string trusted) =>
        CertificateSecret.Leaf(secret) is { KeyPem: not null } leaf
        && Covers(view, secret!, member)
        && CertificateValidation.FindCA(leaf, trusted, view.ObservedAt) is { } ca
            ? new(leaf, ca)
            : null;

    static bool Covers(ClusterView view, V1Secret secret, MemberName? member) =>
        member is not { } name || ProvidedCertificates.CheckHosts(secret, [name.Host(view.Namespace)]) is null;
}
