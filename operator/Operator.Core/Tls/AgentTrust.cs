using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Makes a client CA rotation wait for the backup agents that have their own pods.</summary>
/// <remarks>
/// Such an agent mounts its member's Secret, but its kubelet updates the files at another time. Its control port uses
/// the same files as its connections to the members, so a handshake shows whether they are current. Broken backups must
/// not stop a rotation, so an agent that does not respond gets only the time that a kubelet needs.
/// </remarks>
static class AgentTrust
{
    /// <summary>How long a kubelet may take to update a mounted Secret without being prompted.</summary>
    static readonly TimeSpan SecretPropagationDelay = TimeSpan.FromMinutes(2);

    /// <summary>Returns the running agents if the current phase waits for them, and otherwise none.</summary>
    public static IEnumerable<SeparateAgent> Participants(ClusterView view) =>
        CARotation.IsAnnouncing(view, TlsSide.Client)
        || view.Status.Rotation(TlsSide.Client)?.Phase == RotationStatus.Reissuing
            ? view.SeparateAgents.Where(agent =>
                agent.Pod is { Metadata.DeletionTimestamp: null, Status: { Phase: "Running", PodIP.Length: > 0 } }
            )
            : [];

    /// <summary>Returns whether a handshake has shown that the member's agent has outdated files.</summary>
    public static bool IsStale(ClusterView view, MemberName member) =>
        view.Tls.AgentHandshakes.GetValueOrDefault(member) is { } handshake
        && (
            CARotation.IsAnnouncing(view, TlsSide.Client)
                ? !handshake.AcceptsNext
                : handshake.Serial != CertificateSecret.Leaf(view.MemberCertificate(member, TlsSide.Client))?.Serial
        );

    /// <summary>Returns a decision that defers the next phase while an agent may have outdated files.</summary>
    public static Decision.Decline? Await(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        if (side != TlsSide.Client)
            return null;
        var waiting = Participants(view)
            .FirstOrDefault(agent =>
                diagnosis.Find($"{agent.Member}") is { Health.State: not MemberState.Leaving }
                && (IsStale(view, agent.Member) || IsUnconfirmed(view, agent.Member))
            );
        if (waiting is null)
            return null;
        var (reason, lack) = CARotation.IsAnnouncing(view, side)
            ? (TlsReasons.CANotTrustedYet, "trust the new client CA")
            : (TlsReasons.CertificateNotLoaded, "present its new certificate");
        return new Decision.Decline(
            reason,
            $"the backup agent of {waiting.Member} does not {lack} yet; if this lasts longer than two minutes, delete"
                + $" pod {waiting.Pod.Name()}"
        );
    }

    static bool IsUnconfirmed(ClusterView view, MemberName member) =>
        !view.Tls.AgentHandshakes.ContainsKey(member)
        && view.MemberCertificate(member, TlsSide.Client) is { } secret
        && view.ObservedAt - CertificateSecret.UpdatedAt(secret) < SecretPropagationDelay;
}
