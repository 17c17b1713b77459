using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Certificates: those that are missing, do not fit or grow old are signed anew, and authorities are replaced.
/// One Secret a pass.</summary>
static class CertificateRules
{
    /// <summary>How long a kubelet may take to bring a Secret to a pod.</summary>
    static readonly TimeSpan Delivery = TimeSpan.FromMinutes(1);

    /// <summary>Acts on the first side that has something to do. What it waits for keeps nobody below from acting,
    /// unless members could not be spoken to at all.</summary>
    public static Decision? Keep(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Tls.SecretsError is { } unread)
            return new Decision.Halt(TlsReasons.SecretsUnreadable, $"cannot read the certificates: {unread}");
        Decision? waiting = null;
        Decision.Act? refused = null;
        foreach (var side in TlsSides.All)
        {
            var decision = view.Spec.Issuer(side) switch
            {
                { IsSelfSigned: true } => Side(diagnosis, side),
                { CertManager: not null } when ManagedCertificates.Next(diagnosis, side) is { } next => next,
                _ => Await(diagnosis, side),
            };
            if (decision is Decision.Act act && view.IsRefused(act.Step))
                refused ??= act;
            else if (decision is Decision.Act or Decision.Halt)
                return decision;
            else
                waiting ??= decision;
        }

        if (CertificateDelivery.Hasten(diagnosis) is { } hasten && !view.IsRefused(hasten.Step))
            return hasten;
        return refused ?? waiting;
    }

    static Decision? Side(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        var secret = view.Secret(SecretNames.CA(view.Name, side));
        if (CertificateAuthority.Read(secret) is not { } authority)
            return Found(diagnosis, side, secret);
        if (CARotation.Begin(diagnosis, side, authority) is { } begin)
            return begin;
        return Issue(diagnosis, side, authority)
            ?? InTheWay(diagnosis, side)
            ?? CARotation.Advance(diagnosis, side, authority);
    }

    /// <summary>The first authority; or, where somebody deleted the Secret of one that is in use, its certificate
    /// again, so that it is replaced with an overlap (<see cref="CARotation"/>) instead of at a stroke that
    /// nobody would trust.</summary>
    static Decision.Act Found(Diagnosis diagnosis, TlsSide side, V1Secret? unreadable)
    {
        var view = diagnosis.View;
        var leaves = DesiredCertificate
            .Of(diagnosis, side)
            .Select(wanted => view.Secret(wanted.Secret))
            .OfType<V1Secret>();
        var inUse = leaves
            .Select(leaf => Certificate.Read(leaf, CertificateSecret.AuthorityEntry, keyEntry: null))
            .FirstOrDefault(certificate => certificate is not null);
        return inUse is null
            ? new CreateCA(side, Beside: null, unreadable?.Metadata.ResourceVersion)
            : new Step.Apply(
                new CertificateAuthority(inUse, null, null).Secret(
                    view.Cluster,
                    side,
                    unreadable?.Metadata.ResourceVersion
                )
            );
    }

    /// <summary>Null when every certificate fits and tells whom to trust.</summary>
    static Decision.Act? Issue(Diagnosis diagnosis, TlsSide side, CertificateAuthority authority)
    {
        var all = DesiredCertificate.Of(diagnosis, side);
        return diagnosis.View.First(all.Select(wanted => Issue(diagnosis, side, authority, wanted)).OfType<Step>());
    }

    static Step? Issue(Diagnosis diagnosis, TlsSide side, CertificateAuthority authority, DesiredCertificate wanted)
    {
        var view = diagnosis.View;
        var secret = view.Secret(wanted.Secret);
        // cert-manager leaves the Secret of a Certificate that is deleted: that of a former StoreCluster of this name
        // would be in the way for ever.
        if (
            view.Tls.ExternalSecrets.GetValueOrDefault(wanted.Secret) is { } left
            && ManagedCertificates.IsOf(left, wanted.Secret)
        )
            return left.Metadata.DeletionTimestamp is null ? new DeleteSecret(wanted.Secret, left.Metadata.Uid) : null;
        var leaf = CertificateSecret.Leaf(secret);
        var signer = Signer(diagnosis, wanted, leaf, authority);
        if (Flaw(view, wanted, leaf, signer) is { } flaw && signer.KeyPem is not null)
            return new IssueCertificate(wanted, signer, authority.Bundle, flaw) { IsRenewal = leaf is not null };
        return leaf is null || OwnedSecret.Text(secret!, CertificateSecret.AuthorityEntry) == authority.Bundle
            ? null
            : new Step.Apply(
                CertificateSecret.OfLeaf(
                    view.Cluster,
                    wanted.Secret,
                    leaf.Pem,
                    leaf.KeyPem!,
                    authority.Bundle,
                    view.ObservedAt
                )
            );
    }

    /// <summary>The current CA, with two exceptions during a rotation.</summary>
    static Certificate Signer(
        Diagnosis diagnosis,
        DesiredCertificate wanted,
        Certificate? leaf,
        CertificateAuthority authority
    )
    {
        var view = diagnosis.View;
        // Applications get their final certificate as soon as all members accept it: see ClientOverlap.
        if (
            authority.Next is { } next
            && wanted.Secret == SecretNames.Applications(view.Name)
            && (leaf?.SignedBy == next.Key || !CARotation.IsAnnouncing(view, wanted.Side))
        )
            return next;
        // If the current key is lost, the new CA issues missing certificates. A pod cannot start without one, and the
        // rotation would wait for that pod.
        return leaf?.KeyPem is null && IsTold(diagnosis, wanted.Side, authority) ? authority.Signer : authority.Current;
    }

    /// <summary>What cert-manager left, while it is being deleted and finalizers keep it; null when there is
    /// none.</summary>
    static Decision? InTheWay(Diagnosis diagnosis, TlsSide side) =>
        DesiredCertificate
            .Of(diagnosis, side)
            .Select(wanted => diagnosis.View.Tls.ExternalSecrets.GetValueOrDefault(wanted.Secret))
            .FirstOrDefault(secret => secret?.Metadata.DeletionTimestamp is not null)
            is { Metadata.Name: var name }
            ? Await(
                diagnosis,
                (
                    TlsReasons.SecretDeleting,
                    $"Secret {name} of an earlier certificate is being deleted, and its finalizers keep it;"
                        + " take them away"
                )
            )
            : null;

    /// <summary>Whether every other Secret has told of the next authority for so long that kubelets have brought it to
    /// whoever is to trust it.</summary>
    static bool IsTold(Diagnosis diagnosis, TlsSide side, CertificateAuthority authority) =>
        DesiredCertificate
            .Of(diagnosis, side)
            .Select(wanted => diagnosis.View.Secret(wanted.Secret))
            .OfType<V1Secret>()
            .All(secret =>
                OwnedSecret.Text(secret, CertificateSecret.AuthorityEntry) == authority.Bundle
                && !(diagnosis.View.ObservedAt - CertificateSecret.ChangedAt(secret) < Delivery)
            );

    /// <summary>Why it has to be signed anew; null when it need not be.</summary>
    static string? Flaw(ClusterView view, DesiredCertificate wanted, Certificate? leaf, Certificate signer)
    {
        if (leaf?.KeyPem is null)
            return "it is missing";
        if (leaf.SignedBy != signer.Key)
            return "its CA is being rotated";
        if (!leaf.Names.Order(StringComparer.Ordinal).SequenceEqual(wanted.Names.Order(StringComparer.Ordinal)))
            return "its names have changed";
        // It is never valid before its authority.
        if (view.ObservedAt < leaf.NotBefore && view.ObservedAt >= signer.NotBefore)
            return "it is not valid yet: the clock that it was signed by was ahead";
        return view.ObservedAt >= leaf.RenewAt ? "two thirds of its lifetime have passed" : null;
    }

    /// <summary>Before there are members nothing is begun that could not be finished; members that run go on with what
    /// they have.</summary>
    static Decision? Await(Diagnosis diagnosis, TlsSide side) =>
        Flaw(diagnosis, side) is { } flaw ? Await(diagnosis, flaw) : null;

    static Decision Await(Diagnosis diagnosis, (Reason Reason, string Message) flaw) =>
        diagnosis.View.Formed
            ? new Decision.Decline(flaw.Reason, flaw.Message)
            : new Decision.Halt(flaw.Reason, flaw.Message);

    /// <summary>What is wrong with certificates that somebody else keeps or signs, in one word and in a sentence; null
    /// when all is well, and where the operator signs.</summary>
    public static (Reason Reason, string Message)? Flaw(Diagnosis diagnosis, TlsSide side) =>
        diagnosis.View.Spec.Issuer(side) switch
        {
            { Provided: not null } => ProvidedCertificates.Flaw(diagnosis, side),
            { CertManager: not null } => ManagedCertificates.Flaw(diagnosis, side),
            _ => null,
        };

    /// <summary>Why a pod that is made anew would not serve: what it would mount is missing, or would be refused. Null
    /// when all is well.</summary>
    public static (Reason Reason, string Message)? Unmountable(Diagnosis diagnosis, MemberHealth member)
    {
        var view = diagnosis.View;
        foreach (var side in TlsSides.All)
        {
            if (view.Shown(member.Name, side) is not { } secret)
                return (
                    Reason.SecretMissing,
                    $"{member.Name} keeps running as it is: the Secret of its {side.Word()} certificate does not exist"
                );
            if (
                !view.Spec.Issuer(side).IsSelfSigned
                && (
                    CertificateValidation.Of(secret, view.ObservedAt, serves: true)
                    ?? ProvidedCertificates.NotFor(secret, [member.Name.Host(view.Namespace)])
                )
                    is { } flaw
            )
                return (flaw.Reason, $"{member.Name} keeps running as it is: {flaw.Message}");
        }

        return null;
    }

    /// <summary>Certificates of members that are gone: their keys have no business here. cert-manager leaves the Secret
    /// of a Certificate that is deleted. What has finalizers may stay for as long as they do.</summary>
    public static Decision? Leftovers(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        if (view.Membership is null || diagnosis.Operation is not null)
            return null;
        bool OfNobody(IKubernetesObject<V1ObjectMeta> item) =>
            item.Metadata.DeletionTimestamp is null
            && SecretNames.OwnerOf(view.Name, item.Metadata.Name) is { } member
            && diagnosis.Find(member.ToString()) is null;
        var managed = view
            .Tls.Certificates.Where(item => view.Owns(item) && OfNobody(item))
            .Select(item => (Step)new DeleteManagedCertificate(item.Metadata.Name, item.Metadata.Uid));
        var secrets = view
            .Secrets.Where(secret => view.Owns(secret) && OfNobody(secret))
            .Concat(
                view.Tls.ExternalSecrets.Values.Where(secret =>
                    OfNobody(secret) && ManagedCertificates.IsOf(secret, secret.Metadata.Name)
                )
            )
            .Select(secret => new DeleteSecret(secret.Metadata.Name, secret.Metadata.Uid));
        return view.First(managed.Concat(secrets));
    }
}
