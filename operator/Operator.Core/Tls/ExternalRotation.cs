using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>
/// Maintains the <see cref="CertificateCopies"/>, and follows a change of the issuer's CA without interrupting any
/// connection.
/// </summary>
/// <remarks>
/// The phases are those of a <see cref="CARotation"/>, and each is recorded before its first side effect:
/// 1. Announcing: The new CA is added to every copy. Each running member must accept the new certificates in a
///    handshake. cert-manager reissues the certificates that are still from the old CA.
/// 2. WaitingForClients: Applications and the operator get their new certificates. See <see cref="ClientOverlap"/>.
/// 3. Reissuing: The members get their new certificates, and each must present its own.
/// 4. Retiring: The CAs that neither a source nor the user's trust bundle contains are removed.
/// </remarks>
static class ExternalRotation
{
    public static Decision? Reconcile(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        if (view.NextStep(CertificateCopies.TakeOver(diagnosis, side)) is { } takeOver)
            return takeOver;
        var copies = CertificateCopies.Read(diagnosis, side);
        if (copies.Problem is not null)
            return null;
        return Announce(view, side, copies)
            ?? view.NextStep(Reissue(view, side, copies).Concat(copies.Writes(view, side)))
            ?? Advance(diagnosis, side, copies);
    }

    /// <summary>Returns one certificate of each new CA, with which the operator probes the members.</summary>
    public static IEnumerable<Certificate> Announced(ClusterView view, TlsSide side) =>
        CertificateCopies
            .Read(Diagnosis.Create(view, invalidSpec: null, template: null), side)
            .Changing.DistinctBy(copy => copy.Offered!.CA)
            .Select(copy => copy.Offered!.Leaf);

    /// <summary>Returns the time at which the members get their new certificates without a confirmation.</summary>
    public static DateTime OverlapEnd(ClusterView view, RotationStatus rotation, CertificateCopies copies)
    {
        var held =
            from copy in copies.Changing
            where copy is { Member: not null, Current: not null }
            select ClientOverlap.LastUse(copy.Current!.Leaf.NotBefore, copy.Current.ExpiresAt);
        var deadline = copies
            .Bundle.Where(ca => ca.KeyId == rotation.Replaces)
            .Select(ca => ca.NotAfter)
            .DefaultIfEmpty(view.ObservedAt)
            .Max();
        return ClientOverlap.End(view, rotation.StartedAt ?? view.ObservedAt, held.Append(deadline).Min());
    }

    /// <summary>Starts a rotation, or starts it and its overlap again if yet another CA has appeared.</summary>
    static Decision.Execute? Announce(ClusterView view, TlsSide side, CertificateCopies copies)
    {
        // The overlap concerns the members' CA, which can differ from that of the operator's certificate.
        if (copies.Changing.MinBy(copy => copy.Member is null) is not { } first)
            return null;
        if (view.Status.Rotation(side) is not { } rotation)
            return new Rotate(
                side,
                new RotationStatus
                {
                    Phase = RotationStatus.Announcing,
                    Replaces = first.Replaces!.KeyId,
                    Reason = $"Secret {first.Source} has a certificate from another CA",
                    StartedAt = view.ObservedAt,
                }
            );
        var bundles = copies.All.Select(copy => view.Copy(copy.Secret)).OfType<V1Secret>().Select(TrustedCA.In);
        return
            rotation.Phase is RotationStatus.WaitingForClients or RotationStatus.Reissuing
            && copies.Changing.Any(copy => !bundles.All(bundle => bundle.Any(copy.Offered!.CA.IsSame)))
            ? new Rotate(
                side,
                rotation with
                {
                    Phase = RotationStatus.Announcing,
                    StartedAt = view.ObservedAt,
                    OverlapEndsAt = null,
                }
            )
            : null;
    }

    /// <summary>
    /// Makes cert-manager reissue the certificates of the old CA, by deleting their sources. It would otherwise renew
    /// them over weeks. A source that was created during the rotation stays, in case the issuer uses both CAs.
    /// </summary>
    static IEnumerable<Step> Reissue(ClusterView view, TlsSide side, CertificateCopies copies) =>
        view.Spec.Issuer(side).CertManager is not null
        && view.Status.Rotation(side) is { Phase: RotationStatus.Announcing } rotation
            ? from copy in copies.All
            let source = view.Tls.ExternalSecrets.GetValueOrDefault(copy.Source)
            where source is { Metadata.DeletionTimestamp: null } && source.CreationTimestamp() <= rotation.StartedAt
            where copy.Current?.CA.KeyId == rotation.Replaces && copy.Replaces is null
            select new DeleteSecret(copy.Source, source.Uid())
            : [];

    /// <summary>Returns the next step of the rotation. All copies must already be up to date.</summary>
    static Decision? Advance(Diagnosis diagnosis, TlsSide side, CertificateCopies copies)
    {
        var view = diagnosis.View;
        if (view.Status.Rotation(side) is not { } rotation)
            return null;
        Decision.Execute Enter(string phase) =>
            new Rotate(
                side,
                rotation with
                {
                    Phase = phase,
                    OverlapEndsAt =
                        phase == RotationStatus.WaitingForClients ? OverlapEnd(view, rotation, copies) : null,
                }
            );

        // A pod that is not running mounts the current copies when it starts.
        var running = diagnosis with
        {
            Members = [.. diagnosis.Members.Where(member => member.Pod?.Status?.Phase == "Running")],
        };
        var isComplete = view.TrustBundle(side).Problem is null && copies.All.All(copy => copy.Offered is not null);
        return rotation.Phase switch
        {
            RotationStatus.Announcing or RotationStatus.Retiring when !isComplete => null,
            RotationStatus.Announcing when !copies.Changing.Any() => Enter(RotationStatus.Retiring),
            RotationStatus.Announcing => CARotation.AwaitTrust(running, side)
                ?? (Decision?)AgentTrust.Await(diagnosis, side)
                ?? Enter(side == TlsSide.Client ? RotationStatus.WaitingForClients : RotationStatus.Reissuing),
            RotationStatus.WaitingForClients => ClientOverlap.IsOver(view, rotation, OverlapEnd(view, rotation, copies))
                ? Enter(RotationStatus.Reissuing)
                : null,
            RotationStatus.Reissuing => CARotation.AwaitReload(running, side)
                ?? (Decision?)AgentTrust.Await(diagnosis, side)
                ?? Enter(RotationStatus.Retiring),
            _ => new Decision.Execute(new FinishRotation(side)),
        };
    }
}
