using System.Globalization;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Rotates a self-signed CA without interrupting any connection.</summary>
/// <remarks>
/// Each phase is written to status before its first effect:
///   1. Announcing: the new CA is created and added to every ca.crt. A handshake has to prove that each member accepts
///      it, because kubelets take up to a minute to update a mounted Secret.
///   2. WaitingForClients, on the client side only: see <see cref="ClientOverlap"/>.
///   3. Reissuing: the new CA issues all certificates, and each member has to present its new one.
///   4. Retiring: the old CA is removed from every Secret.
/// After a crash, the rotation resumes from the Secrets and the phase. An unreachable member blocks it.
/// </remarks>
static class CARotation
{
    /// <summary>Starts a rotation that is due, or takes one up that status has lost; null when there is nothing to
    /// start.</summary>
    public static Decision.Act? Begin(Diagnosis diagnosis, TlsSide side, CertificateAuthority authority)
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

        if (authority.Next is not null)
            return new Rotate(
                side,
                Start(RotationStatus.Announcing, authority.Current.Key, "an earlier rotation is resumed")
            );
        if (authority.Previous is { } previous)
            return new Rotate(side, Start(RotationStatus.Reissuing, previous.Key, "an earlier rotation is resumed"));
        var reason = WhyRotate(view, authority.Current);
        return reason is null
            ? null
            : new Rotate(side, Start(RotationStatus.Announcing, authority.Current.Key, reason));
    }

    static string? WhyRotate(ClusterView view, Certificate current)
    {
        if (current.KeyPem is null)
            return "its key is lost";
        if (view.ObservedAt < current.NotBefore)
            return "it is not valid yet: the clock that it was signed by was ahead";
        if (view.ObservedAt >= current.RenewAt)
            return "two thirds of its lifetime have passed";
        return
            view.Spec.Tls.RotateCABefore is { } text
            && DateTimeOffset.TryParse(text, CultureInfo.InvariantCulture, out var parsed)
            && parsed.UtcDateTime is var wanted
            && view.ObservedAt >= wanted
            && current.MadeAt < wanted
            ? $"spec.tls.rotateCABefore is {text}"
            : null;
    }

    /// <summary>The next thing to do, given that every Secret is as the authority wants it.</summary>
    public static Decision? Advance(Diagnosis diagnosis, TlsSide side, CertificateAuthority authority)
    {
        var view = diagnosis.View;
        if (view.Status.Rotation(side) is not { } rotation)
            return null;
        var secret = view.Secret(SecretNames.CA(view.Name, side))!;
        Decision.Act Write(CertificateAuthority changed) =>
            new Step.Apply(changed.Secret(view.Cluster, side, secret.Metadata.ResourceVersion));

        Decision Enter(string phase) =>
            new Rotate(
                side,
                rotation with
                {
                    Phase = phase,
                    OverlapEndsAt =
                        phase == RotationStatus.WaitingForClients ? ClientOverlap.End(view, authority) : null,
                }
            );

        // The ids guard against a view of status that is older than the Secret: each write to the Secret belongs to one
        // rotation alone.
        switch (rotation.Phase)
        {
            case RotationStatus.Announcing
                when authority is { Next: null, Previous: null } && authority.Current.Key == rotation.Replaces:
                return new CreateCA(side, authority, secret.Metadata.ResourceVersion);
            case RotationStatus.Announcing when authority.Next is not null:
                return Untrusting(diagnosis, side)
                    ?? Enter(side == TlsSide.Client ? RotationStatus.WaitingForClients : RotationStatus.Reissuing);
            // Months may pass here, so it is not reported as blocked.
            case RotationStatus.WaitingForClients when authority.Next is not null:
                return ClientOverlap.IsOver(view, rotation, authority) ? Enter(RotationStatus.Reissuing) : null;
            // The Secret was deleted and recovered from the certificates, without the new CA.
            case RotationStatus.WaitingForClients when authority.Current.Key == rotation.Replaces:
                return Enter(RotationStatus.Announcing);
            case RotationStatus.Reissuing when authority.Next is { } next && authority.Current.Key == rotation.Replaces:
                return Write(
                    new CertificateAuthority(next, Next: null, Previous: authority.Current with { KeyPem = null })
                );
            case RotationStatus.Reissuing when authority.Next is null:
                return NotLoaded(diagnosis, side) ?? Enter(RotationStatus.Retiring);
            case RotationStatus.Retiring when authority.Previous?.Key == rotation.Replaces:
                return Write(authority with { Previous = null });
            case RotationStatus.Retiring:
                return new FinishRotation(side);
            default:
                return new Decision.Decline(
                    TlsReasons.CAAmbiguous,
                    $"the Secret of the {side.Word()} CA is ahead of status; looking again"
                );
        }
    }

    /// <summary>Whether members are being tested with a certificate of the new CA.</summary>
    public static bool IsAnnouncing(ClusterView view, TlsSide side) =>
        view.Status.Rotation(side)?.Phase == RotationStatus.Announcing
        && CertificateAuthority.Read(view.Secret(SecretNames.CA(view.Name, side)))?.Next is not null;

    /// <summary>A pod that is not there yet will find the Secret as it is.</summary>
    static Decision.Decline? Untrusting(Diagnosis diagnosis, TlsSide side) =>
        diagnosis.Members.FirstOrDefault(member =>
            Counts(member)
            && ClientModes.ServesTls(member.Pod, side)
            && diagnosis.View.Tls.Handshakes.GetValueOrDefault((member.Name, side)) is not { AcceptsNext: true }
        )
            is { } waiting
            ? new Decision.Decline(
                TlsReasons.CANotTrustedYet,
                $"{waiting.Name} has yet to accept a certificate of the next {side.Word()} CA; a"
                    + " kubelet takes a minute to bring it to the pod"
            )
            : null;

    static Decision.Decline? NotLoaded(Diagnosis diagnosis, TlsSide side) =>
        diagnosis.Members.FirstOrDefault(member =>
            Counts(member) && !CertificateReport.Loaded(diagnosis.View, member.Name, side)
        )
            is { } waiting
            ? new Decision.Decline(
                TlsReasons.CertificateNotLoaded,
                $"{waiting.Name} has yet to show its new {side.Word()} certificate; a kubelet takes a minute"
                    + " to bring it to the pod"
            )
            : null;

    static bool Counts(MemberHealth member) => member.Pod is not null && member.Health.State != MemberState.Leaving;
}
