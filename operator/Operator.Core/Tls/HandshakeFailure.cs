using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Explains why the operator cannot complete a TLS handshake with a member.</summary>
static class HandshakeFailure
{
    /// <summary>
    /// Describes the first TLS error and its remedy, or returns <c>null</c> if there is none. Problems with the Secrets
    /// must be reported first, because the remedy assumes that they are valid.
    /// </summary>
    public static string? Describe(Diagnosis diagnosis)
    {
        var failures =
            from side in TlsSides.All
            from member in diagnosis.Members
            where member is { Pod.Metadata.DeletionTimestamp: null, Health.State: not MemberState.Leaving }
            let error = diagnosis.View.Tls.Handshakes.GetValueOrDefault((member.Name, side))?.Error
            where error is not null
            select $"the TLS handshake with the {side.ToName()} port of {member.Name} fails: {error}. Secret"
                + $" {SecretNames.Member(member.Name, side)} is valid, so the pod uses other files or a wrong clock;"
                + $" if this lasts longer than two minutes, delete pod {member.Name.Pod}";
        return failures.FirstOrDefault();
    }

    /// <summary>Returns a member whose pod is ready, but that responds neither to requests nor to handshakes.</summary>
    public static MemberName? FindSilent(Diagnosis diagnosis) =>
        diagnosis
            .Members.FirstOrDefault(member =>
                member.Health.Reason == Reason.Unreachable
                && ClientModes.ServesTls(member.Pod, TlsSide.Client)
                && !diagnosis.View.Tls.Handshakes.ContainsKey((member.Name, TlsSide.Client))
            )
            ?.Name;
}
