using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>Validates the certificates that the user provides through issuer.provided.</summary>
public static class ProvidedCertificates
{
    /// <summary>Returns the names of the Secrets that the operator must read.</summary>
    public static IEnumerable<string> Names(StoreClusterSpec spec) =>
        TlsSides.All.SelectMany(side => Names(spec.Issuer(side), side)).Distinct(StringComparer.Ordinal);

    /// <summary>
    /// Returns the names of the client-side or peer-side Secrets, starting with the members' Secret. The operator has
    /// no peer certificate of its own.
    /// </summary>
    public static IEnumerable<string> Names(IssuerSpec issuer, TlsSide side) =>
        issuer.Provided is { } refs
            ? new[] { refs.Member.Name, side == TlsSide.Client ? OperatorSecretName(refs) : refs.Member.Name }.Distinct(
                StringComparer.Ordinal
            )
            : [];

    public static string OperatorSecretName(ProvidedCertificatesSpec refs) => (refs.Operator ?? refs.Member).Name;

    /// <summary>
    /// Returns the reason for a problem and a message that explains how to fix it, or <c>null</c> if the certificates
    /// are valid.
    /// </summary>
    internal static (Reason Reason, string Message)? FindProblem(Diagnosis diagnosis, TlsSide side)
    {
        var view = diagnosis.View;
        var issuer = view.Spec.Issuer(side);
        var path = $"spec.tls.{side.ToName()}.issuer.provided";
        foreach (var name in Names(issuer, side))
        {
            if (!view.Tls.ExternalSecrets.TryGetValue(name, out var secret))
                return (
                    Reason.SecretMissing,
                    $"Secret {name}, referenced by {path}, does not exist in namespace {view.Namespace}; create it with"
                        + $" tls.crt, tls.key and ca.crt"
                );
            if (
                CertificateValidation.Validate(view, side, secret, isServer: name == issuer.Provided!.Member.Name) is
                { } problem
            )
                return problem;
        }

        return CheckHosts(view.Tls.ExternalSecrets[issuer.Provided!.Member.Name], Hosts(diagnosis));
    }

    /// <summary>
    /// Returns an error for the first host name that the certificate does not cover, or <c>null</c> if it covers all of
    /// them.
    /// </summary>
    /// <param name="secret">A Secret whose certificate is otherwise valid.</param>
    internal static (Reason Reason, string Message)? CheckHosts(V1Secret secret, IEnumerable<string> hosts)
    {
        var names = CertificateSecret.Leaf(secret)!.Names;
        return hosts.FirstOrDefault(host => !names.Any(name => Covers(name, host))) is { } missing
            ? (
                Reason.SecretInvalid,
                $"the certificate in Secret {secret.Metadata.Name} is not valid for {missing}; it must include that"
                    + $" name or *{missing[missing.IndexOf('.', StringComparison.Ordinal)..]}"
            )
            : null;
    }

    /// <summary>
    /// Returns the host names of the current members. If the cluster has no members yet, returns the host name that the
    /// first member will have.
    /// </summary>
    static IEnumerable<string> Hosts(Diagnosis diagnosis) =>
        diagnosis
            .Members.Select(member => member.Name)
            .DefaultIfEmpty(MemberNumbers.Next(diagnosis.View))
            .Select(member => member.Host(diagnosis.View.Namespace));

    static bool Covers(string name, string host) =>
        string.Equals(name, host, StringComparison.OrdinalIgnoreCase)
        || (
            name.StartsWith("*.", StringComparison.Ordinal)
            && string.Equals(
                name[1..],
                host[host.IndexOf('.', StringComparison.Ordinal)..],
                StringComparison.OrdinalIgnoreCase
            )
        );
}
