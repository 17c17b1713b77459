using System.Globalization;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Rotates a self-signed CA without interrupting any connection.</summary>
/// <remarks>
/// Each phase is recorded in the status before its first side effect:
/// 1. Announcing: The new CA is created and added to every ca.crt. The operator verifies with a TLS handshake that each
///    member trusts the new CA, because kubelets take up to a minute to update a mounted Secret.
/// 2. WaitingForClients: This phase applies only to the client CA. See <see cref="ClientOverlap"/>.
/// 3. Reissuing: The new CA issues all certificates, and each member must present its new certificate.
/// 4. Retiring: The old CA is removed from every Secret.
/// After a crash, the operator resumes the rotation based on the Secrets and the recorded phase. An unreachable member
/// blocks the rotation.
/// </remarks>
static class CARotation
{
    /// <summary>
    /// Starts a CA rotation that is due, or resumes a rotation that is in progress but missing from the status. Returns
    /// <c>null</c> if neither case applies.
    /// </summary>
    public static Decision.Execute? Begin(Diagnosis diagnosis, TlsSide side, CertificateAuthority ca)
    {
        var view = diagnosis.View;
        if (view.Status.Rotation(side) is not null)
            return null;
        RotationStatus Start(string phase, string replaces, string reason) =>
            new()
            {
                Phase = phase,
                Replaces = replaces,
                Reason = reason,
                StartedAt = view.ObservedAt,
            };

        if (ca.Next is not null)
            return new Rotate(side, Start(RotationStatus.Announcing, ca.Current.KeyId, "resuming an earlier rotation"));
        if (ca.Previous is { } previous)
            return new Rotate(side, Start(RotationStatus.Reissuing, previous.KeyId, "resuming an earlier rotation"));
        var reason = RotationReason(view, ca.Current);
        return reason is null ? null : new Rotate(side, Start(RotationStatus.Announcing, ca.Current.KeyId, reason));
    }

    /// <summary>
    /// Removes a CA that spec.tls.distrustedCAs lists, without an overlap. Returns <c>null</c> if there is none.
    /// </summary>
    public static Decision.Execute? Distrust(ClusterView view, TlsSide side, CertificateAuthority ca)
    {
        var version = view.Secret(SecretNames.CA(view.Name, side))!.Metadata.ResourceVersion;
        Certificate? Trusted(Certificate? one) => one is null || view.IsDistrusted(one.KeyId) ? null : one;
        var (current, next) = (Trusted(ca.Current), Trusted(ca.Next));
        if ((current ?? next) is not { } signer)
            return new CreateCA(side, Existing: null, version);
        var rest = new CertificateAuthority(signer, current is null ? null : next, Trusted(ca.Previous));
        if (rest != ca)
            return new Step.Apply(rest.Secret(view.Cluster, side, version));
        return view.Status.Rotation(side) is { } rotation && view.IsDistrusted(rotation.Replaces)
            ? new FinishRotation(side)
            : null;
    }

    static string? RotationReason(ClusterView view, Certificate current)
    {
        if (current.KeyPem is null)
            return "its private key is missing";
        if (view.ObservedAt < current.NotBefore)
            return "it is not valid yet, because the clock was ahead when it was issued";
        if (view.ObservedAt >= current.RenewAt)
            return "two thirds of its lifetime have passed";
        return
            view.Spec.Tls.RotateCABefore is { } text
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var parsed)
            && parsed.UtcDateTime is var cutoff
            && view.ObservedAt >= cutoff
            && current.IssuedAt < cutoff
            ? $"spec.tls.rotateCABefore is {text}"
            : null;
    }

    /// <summary>
    /// Returns the next step of the rotation. All certificate Secrets must already be consistent with the CA.
    /// </summary>
    public static Decision? Advance(Diagnosis diagnosis, TlsSide side, CertificateAuthority ca)
    {
        var view = diagnosis.View;
        if (view.Status.Rotation(side) is not { } rotation)
            return null;
        var secret = view.Secret(SecretNames.CA(view.Name, side))!;
        Decision.Execute Write(CertificateAuthority changed) =>
            new Step.Apply(changed.Secret(view.Cluster, side, secret.Metadata.ResourceVersion));

        Decision Enter(string phase) =>
            new Rotate(
                side,
                rotation with
                {
                    Phase = phase,
                    OverlapEndsAt = phase == RotationStatus.WaitingForClients ? ClientOverlap.End(view, ca) : null,
                }
            );

        // The status may be older than the Secret. Comparing the key IDs ensures that each write to the Secret belongs
        // to exactly one rotation.
        switch (rotation.Phase)
        {
            case RotationStatus.Announcing
                when ca is { Next: null, Previous: null } && ca.Current.KeyId == rotation.Replaces:
                return new CreateCA(side, ca, secret.Metadata.ResourceVersion);
            case RotationStatus.Announcing when ca.Next is not null:
                return AwaitTrust(diagnosis, side)
                    ?? AgentTrust.Await(diagnosis, side)
                    ?? Enter(side == TlsSide.Client ? RotationStatus.WaitingForClients : RotationStatus.Reissuing);
            // This phase can last for months, so it is not reported as blocked.
            case RotationStatus.WaitingForClients when ca.Next is not null:
                return ClientOverlap.IsOver(view, rotation, ca) ? Enter(RotationStatus.Reissuing) : null;
            // The CA Secret was deleted and then rebuilt from the issued certificates. The new CA was lost, so the
            // rotation starts over.
            case RotationStatus.WaitingForClients when ca.Current.KeyId == rotation.Replaces:
                return Enter(RotationStatus.Announcing);
            case RotationStatus.Reissuing when ca.Next is { } next && ca.Current.KeyId == rotation.Replaces:
                return Write(new CertificateAuthority(next, Next: null, Previous: ca.Current with { KeyPem = null }));
            case RotationStatus.Reissuing when ca.Next is null:
                return AwaitReload(diagnosis, side)
                    ?? AgentTrust.Await(diagnosis, side)
                    ?? Enter(RotationStatus.Retiring);
            case RotationStatus.Retiring when ca.Previous?.KeyId == rotation.Replaces:
                return Write(ca with { Previous = null });
            case RotationStatus.Retiring:
                return new FinishRotation(side);
            default:
                return new Decision.Decline(
                    TlsReasons.CAAmbiguous,
                    $"the Secret of the {side.ToName()} CA is newer than the rotation status; retrying"
                );
        }
    }

    /// <summary>Returns whether members are being probed with a certificate from the new CA.</summary>
    public static bool IsAnnouncing(ClusterView view, TlsSide side) =>
        view.Status.Rotation(side)?.Phase == RotationStatus.Announcing
        && (
            !view.Spec.Issuer(side).IsSelfSigned
            || CertificateAuthority.Read(view.Secret(SecretNames.CA(view.Name, side)))?.Next is not null
        );

    /// <summary>
    /// Returns a decision that defers the rotation while any member does not trust the new CA. Members without a pod
    /// are skipped, because a new pod mounts the current Secret.
    /// </summary>
    public static Decision.Decline? AwaitTrust(Diagnosis diagnosis, TlsSide side) =>
        diagnosis.Members.FirstOrDefault(member =>
            IsParticipant(member)
            && ClientModes.ServesTls(member.Pod, side)
            && diagnosis.View.Tls.Handshakes.GetValueOrDefault((member.Name, side)) is not { AcceptsNext: true }
        )
            is { } waiting
            ? new Decision.Decline(
                TlsReasons.CANotTrustedYet,
                $"{waiting.Name} does not trust the new {side.ToName()} CA yet; the kubelet can take a minute to update"
                    + $" the mounted Secret"
            )
            : null;

    public static Decision.Decline? AwaitReload(Diagnosis diagnosis, TlsSide side) =>
        diagnosis.Members.FirstOrDefault(member =>
            IsParticipant(member) && !CertificateReport.IsLoaded(diagnosis.View, member.Name, side)
        )
            is { } waiting
            ? new Decision.Decline(
                TlsReasons.CertificateNotLoaded,
                $"{waiting.Name} does not present its new {side.ToName()} certificate yet; the kubelet can take a"
                    + $" minute to update the mounted Secret"
            )
            : null;

    static bool IsParticipant(MemberHealth member) =>
        member.Pod is not null && member.Health.State != MemberState.Leaving;
}
