namespace Operator.Core.Model;

/// <summary>The names of the Secrets that the operator creates.</summary>
public static class SecretNames
{
    const string IssuedSuffix = "-issued";

    /// <summary>
    /// Returns the name of the Secret with the CA certificate and key. This Secret is not mounted in any pod.
    /// </summary>
    public static string CA(string cluster, TlsSide side) => $"{cluster}-{side.ToName()}-ca";

    /// <summary>
    /// Returns the name of the Secret with the certificate that a member presents to clients or peers.
    /// </summary>
    public static string Member(MemberName member, TlsSide side) =>
        side == TlsSide.Client ? $"{member}-server-tls" : $"{member}-peer-tls";

    /// <summary>
    /// Returns the name of the Secret with the client certificate that the operator presents to members.
    /// </summary>
    public static string Operator(string cluster) => $"{cluster}-operator-tls";

    /// <summary>
    /// Returns the name of the Secret that applications mount. The Secret contains the CA bundle and a client
    /// certificate.
    /// </summary>
    public static string Applications(string cluster) => $"{cluster}-client-tls";

    /// <summary>Returns the name of the Secret in which cert-manager issues the certificate for a Secret.</summary>
    public static string Issued(string secret) => secret + IssuedSuffix;

    /// <summary>Reverses <see cref="Issued"/>, and returns any other name unchanged.</summary>
    public static string WithoutIssuedSuffix(string secret) =>
        secret.EndsWith(IssuedSuffix, StringComparison.Ordinal) ? secret[..^IssuedSuffix.Length] : secret;

    /// <summary>Returns the member that a Secret belongs to, or <c>null</c> if it is not a member's Secret.</summary>
    public static MemberName? OwnerOf(string cluster, string secret)
    {
        secret = WithoutIssuedSuffix(secret);
        foreach (var suffix in new[] { "-server-tls", "-peer-tls" })
        {
            if (
                secret.EndsWith(suffix, StringComparison.Ordinal)
                && MemberName.Parse(cluster, secret[..^suffix.Length]) is { } member
            )
                return member;
        }

        return null;
    }

    /// <summary>Returns the name of the Secret that a Kamaji DataStore references.</summary>
    public static string DataStore(string cluster) => $"{cluster}-datastore";

    public static string OperatorLogin(string cluster) => $"{cluster}-operator-login";

    public static string AgentLogin(string cluster) => $"{cluster}-agent-login";
}
