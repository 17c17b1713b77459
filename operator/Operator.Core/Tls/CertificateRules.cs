using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>
/// Issues certificates that are missing, mismatched or due for renewal, and rotates CAs. Each reconcile writes at most
/// one Secret.
/// </summary>
static class CertificateRules
{
    /// <summary>How long a kubelet may take to update a mounted Secret.</summary>
    static readonly TimeSpan SecretPropagationDelay = TimeSpan.FromMinutes(1);

    /// <summary>
    /// Returns the next change to the client or peer certificates. A pending certificate blocks later rules only if the
    /// operator cannot connect to the members without it.
    /// </summary>
    public static Decision? Reconcile(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Tls.SecretsError is { } error)
            return new Decision.Halt(TlsReasons.SecretsUnreadable, $"cannot read the certificates: {error}");
        Decision? waiting = null;
        Decision.Execute? rejected = null;
        foreach (var side in TlsSides.All)
        {
            foreach (var decision in Decide(diagnosis, side))
            {
                if (decision is Decision.Execute execute && view.IsRejected(execute.Step))
                    rejected ??= execute;
                // A rejected step may be the cause of a halt, and must be retried.
                else if (decision is Decision.Execute || (decision is Decision.Halt && rejected is null))
                    return decision;
                else
                    waiting ??= decision;
            }
        }

        if (CertificateDelivery.TriggerSync(diagnosis) is { } sync && !view.IsRejected(sync.Step))
            return sync;
        if (HandshakeFailure.Describe(diagnosis) is { } failure)
            waiting ??= new Decision.Decline(TlsReasons.HandshakeFailed, failure);
        return rejected ?? waiting;
    }

    /// <summary>Returns the decisions for the client or peer certificates, most important first.</summary>
    static IEnumerable<Decision?> Decide(Diagnosis diagnosis, TlsSide side)
    {
        var issuer = diagnosis.View.Spec.Issuer(side);
        if (issuer.CertManager is not null)
            yield return ManagedCertificates.Next(diagnosis, side);
        yield return issuer.IsSelfSigned ? ReconcileSide(diagnosis, side) : ExternalRotation.Reconcile(diagnosis, side);
        yield return Await(diagnosis, side);
    }

    static Decision? ReconcileSide(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        var secret = view.Secret(SecretNames.CA(view.Name, side));
        if (CertificateAuthority.Read(secret) is not { } ca)
            return CreateOrRecoverCA(diagnosis, side, secret);
        if ((CARotation.Distrust(view, side, ca) ?? CARotation.Begin(diagnosis, side, ca)) is { } begin)
            return begin;
        return Issue(diagnosis, side, ca)
            ?? AwaitSecretDeletion(diagnosis, side)
            ?? CARotation.Advance(diagnosis, side, ca);
    }

    /// <summary>
    /// Creates the initial CA. If the Secret of a CA that is still in use was deleted, this method recovers the CA
    /// certificate instead. <see cref="CARotation"/> then replaces that CA gradually, because no client or member would
    /// trust a new CA that appeared without a rotation.
    /// </summary>
    static Decision.Execute CreateOrRecoverCA(Diagnosis diagnosis, TlsSide side, V1Secret? unreadable)
    {
        var view = diagnosis.View;
        var leaves = DesiredCertificate
            .IssuedByOperator(diagnosis, side)
            .Select(desired => view.Secret(desired.Secret))
            .OfType<V1Secret>();
        var inUse = leaves
            .Select(leaf => Certificate.Read(leaf, CertificateSecret.CAEntry, keyEntry: null))
            .FirstOrDefault(certificate => certificate is not null);
        return inUse is null
            ? new CreateCA(side, Existing: null, unreadable?.Metadata.ResourceVersion)
            : new Step.Apply(
                new CertificateAuthority(inUse, null, null).Secret(
                    view.Cluster,
                    side,
                    unreadable?.Metadata.ResourceVersion
                )
            );
    }

    /// <summary>
    /// Returns the step that updates a certificate Secret, or <c>null</c> if every certificate and trust bundle is up
    /// to date.
    /// </summary>
    static Decision.Execute? Issue(Diagnosis diagnosis, TlsSide side, CertificateAuthority ca)
    {
        var all = DesiredCertificate.IssuedByOperator(diagnosis, side);
        var bundle = TrustBundle.ForSelfSigned(diagnosis, side, ca);
        return diagnosis.View.NextStep(all.Select(desired => Issue(diagnosis, ca, bundle, desired)).OfType<Step>());
    }

    static Step? Issue(Diagnosis diagnosis, CertificateAuthority ca, string bundle, DesiredCertificate desired)
    {
        var view = diagnosis.View;
        var secret = view.Secret(desired.Secret);
        // cert-manager does not delete the Secret of a deleted Certificate. A Secret left by a previous StoreCluster
        // with the same name would therefore block issuance forever.
        if (
            view.Tls.ExternalSecrets.GetValueOrDefault(desired.Secret) is { } left
            && ManagedCertificates.IsIssued(left)
        )
            return left.Metadata.DeletionTimestamp is null ? new DeleteSecret(desired.Secret, left.Metadata.Uid) : null;
        var leaf = CertificateSecret.Leaf(secret);
        var signer = Signer(diagnosis, desired, leaf, ca);
        if (FindProblem(leaf, signer, desired.Names, view.ObservedAt) is { } problem && signer.KeyPem is not null)
            return new IssueCertificate(desired, signer, bundle, problem) { IsRenewal = leaf is not null };
        return leaf is null || OwnedSecret.Text(secret!, CertificateSecret.CAEntry) == bundle
            ? null
            : new Step.Apply(
                CertificateSecret.ForLeaf(view.Cluster, desired.Secret, leaf.Pem, leaf.KeyPem!, bundle, view.ObservedAt)
            );
    }

    /// <summary>
    /// Returns the CA that must sign a certificate. This is the current CA, with two exceptions during a rotation.
    /// </summary>
    static Certificate Signer(
        Diagnosis diagnosis,
        DesiredCertificate desired,
        Certificate? leaf,
        CertificateAuthority ca
    )
    {
        var view = diagnosis.View;
        // The applications' certificate is issued by the new CA as soon as all members trust that CA. See
        // ClientOverlap.
        if (
            ca.Next is { } next
            && desired.Secret == SecretNames.Applications(view.Name)
            && (leaf?.IssuerKeyId == next.KeyId || !CARotation.IsAnnouncing(view, desired.Side))
        )
            return next;
        // If the current CA's key is lost, the new CA issues missing certificates. A pod cannot start without its
        // certificate, and the rotation would wait for that pod.
        return leaf?.KeyPem is null && IsBundleDelivered(diagnosis, desired.Side, ca) ? ca.Signer : ca.Current;
    }

    /// <summary>
    /// Waits while finalizers block the deletion of a Secret that cert-manager left behind. Returns <c>null</c> if no
    /// such Secret exists.
    /// </summary>
    static Decision? AwaitSecretDeletion(Diagnosis diagnosis, TlsSide side) =>
        DesiredCertificate
            .IssuedByOperator(diagnosis, side)
            .Select(desired => diagnosis.View.Tls.ExternalSecrets.GetValueOrDefault(desired.Secret))
            .FirstOrDefault(secret => secret?.Metadata.DeletionTimestamp is not null)
            is { Metadata.Name: var name }
            ? Await(
                diagnosis,
                (
                    TlsReasons.SecretDeleting,
                    $"finalizers are blocking the deletion of Secret {name}, which contains a previous certificate;"
                        + $" remove the finalizers"
                )
            )
            : null;

    /// <summary>
    /// Returns whether all other Secrets have included the new CA long enough for the kubelets to have delivered it to
    /// every pod.
    /// </summary>
    static bool IsBundleDelivered(Diagnosis diagnosis, TlsSide side, CertificateAuthority ca) =>
        DesiredCertificate
            .IssuedByOperator(diagnosis, side)
            .Select(desired => diagnosis.View.Secret(desired.Secret))
            .OfType<V1Secret>()
            .All(secret =>
                OwnedSecret.Text(secret, CertificateSecret.CAEntry)?.StartsWith(ca.Bundle, StringComparison.Ordinal)
                    == true
                && !(diagnosis.View.ObservedAt - CertificateSecret.UpdatedAt(secret) < SecretPropagationDelay)
            );

    /// <summary>Returns why the certificate must be reissued, or <c>null</c> if it is up to date.</summary>
    public static string? FindProblem(Certificate? leaf, Certificate signer, IReadOnlyList<string> names, DateTime now)
    {
        if (leaf?.KeyPem is null)
            return "it is missing";
        if (leaf.IssuerKeyId != signer.KeyId)
            return "its CA is being rotated";
        if (!leaf.Names.Order(StringComparer.Ordinal).SequenceEqual(names.Order(StringComparer.Ordinal)))
            return "its subject alternative names have changed";
        // A certificate is never valid before its CA, so reissuing helps only once the CA is valid.
        if (now < leaf.NotBefore && now >= signer.NotBefore)
            return "it is not valid yet, because the clock was ahead when it was issued";
        return now >= leaf.RenewAt ? "two thirds of its lifetime have passed" : null;
    }

    /// <summary>
    /// Waits for externally issued certificates. The wait halts a bootstrap, which cannot complete without the
    /// certificates. In a running cluster, the members continue to use their current certificates.
    /// </summary>
    static Decision? Await(Diagnosis diagnosis, TlsSide side) =>
        FindProblem(diagnosis, side) is { } problem ? Await(diagnosis, problem) : null;

    static Decision Await(Diagnosis diagnosis, (Reason Reason, string Message) problem) =>
        diagnosis.View.IsBootstrapped
            ? new Decision.Decline(problem.Reason, problem.Message)
            : new Decision.Halt(problem.Reason, problem.Message);

    /// <summary>
    /// Returns the reason and message of a problem with the user's trust bundle, or with user-provided or cert-manager
    /// certificates. Returns <c>null</c> if there is none.
    /// </summary>
    public static (Reason Reason, string Message)? FindProblem(Diagnosis diagnosis, TlsSide side)
    {
        var issuer = diagnosis.View.Spec.Issuer(side);
        var problem = diagnosis.View.TrustBundle(side).Problem;
        if (issuer.IsSelfSigned)
            return problem;
        problem ??= issuer.Provided is null
            ? ManagedCertificates.FindProblem(diagnosis, side)
            : ProvidedCertificates.FindProblem(diagnosis, side);
        return problem ?? CertificateCopies.Read(diagnosis, side).Problem;
    }

    /// <summary>
    /// Returns why a recreated pod would fail because a certificate Secret is missing or invalid, or <c>null</c> if
    /// both Secrets are usable.
    /// </summary>
    public static (Reason Reason, string Message)? CheckSecrets(Diagnosis diagnosis, MemberHealth member)
    {
        var view = diagnosis.View;
        foreach (var side in TlsSides.All)
        {
            var secret = view.MemberCertificate(member.Name, side);
            if (secret is null && FindProblem(diagnosis, side) is { } cause)
                return (cause.Reason, $"{member.Name} is not restarted: {cause.Message}");
            if (secret is null)
                return (
                    Reason.SecretMissing,
                    $"{member.Name} is not restarted, because the Secret of its {side.ToName()} certificate does not"
                        + $" exist"
                );
            if (
                !view.Spec.Issuer(side).IsSelfSigned
                && (
                    CertificateValidation.Validate(view, side, secret, isServer: true)
                    ?? ProvidedCertificates.CheckHosts(secret, [member.Name.Host(view.Namespace)])
                )
                    is { } problem
            )
                return (problem.Reason, $"{member.Name} is not restarted: {problem.Message}");
        }

        return null;
    }

    /// <summary>
    /// Deletes the certificates and private keys of removed members, including the Secrets that cert-manager leaves
    /// behind when a Certificate is deleted. The operator does not wait for objects with finalizers.
    /// </summary>
    public static Decision? Leftovers(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Membership is null || diagnosis.Operation is not null)
            return null;
        bool IsLeftover(IKubernetesObject<V1ObjectMeta> item) =>
            item.Metadata.DeletionTimestamp is null
            && SecretNames.OwnerOf(view.Name, item.Metadata.Name) is { } member
            && diagnosis.Find(member.ToString()) is null;
        var managed = view
            .Tls.Certificates.Where(item => view.Owns(item) && IsLeftover(item))
            .Select(item => (Step)new DeleteManagedCertificate(item.Metadata.Name, item.Metadata.Uid));
        var secrets = view
            .Secrets.Where(secret => view.Owns(secret) && IsLeftover(secret))
            .Concat(
                view.Tls.ExternalSecrets.Values.Where(secret =>
                    IsLeftover(secret) && ManagedCertificates.IsIssued(secret)
                )
            )
            .Select(secret => new DeleteSecret(secret.Metadata.Name, secret.Metadata.Uid));
        return view.NextStep(managed.Concat(secrets));
    }
}
