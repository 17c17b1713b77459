namespace Operator.Core.Model;

/// <summary>The names of the Secrets that the operator creates.</summary>
public static class SecretNames
{
    /// <summary>The authority and its key. Nobody mounts it.</summary>
    public static string CA(string cluster, TlsSide side) => $"{cluster}-{side.Word()}-ca";

    /// <summary>What a member shows to clients, or to the other members.</summary>
    public static string Member(MemberName member, TlsSide side) =>
        side == TlsSide.Client ? $"{member}-server-tls" : $"{member}-peer-tls";

    /// <summary>What this operator shows to members.</summary>
    public static string Operator(string cluster) => $"{cluster}-operator-tls";

    /// <summary>For applications to mount: what to trust, and a certificate to show.</summary>
    public static string Applications(string cluster) => $"{cluster}-client-tls";

    /// <summary>The member that a Secret of this cluster belongs to; null for those of nobody.</summary>
    public static MemberName? OwnerOf(string cluster, string secret)
    {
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

    public static string OperatorLogin(string cluster) => $"{cluster}-operator-login";

    public static string AgentLogin(string cluster) => $"{cluster}-agent-login";
}
