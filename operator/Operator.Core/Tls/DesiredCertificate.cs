using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>A certificate that the operator or cert-manager must issue.</summary>
/// <param name="Secret">The name of the Secret that stores the certificate.</param>
/// <param name="CommonName">The common name, which is a client's user name under certificate authentication.</param>
/// <param name="Names">The DNS names and IP addresses; empty for a client-only certificate.</param>
/// <param name="Member">The member, or <c>null</c> for the certificates of the operator and of applications.</param>
public sealed record DesiredCertificate(
    TlsSide Side,
    string Secret,
    string CommonName,
    IReadOnlyList<string> Names,
    MemberName? Member
)
{
    /// <summary>
    /// Returns the certificates that the operator issues itself. The operator's own certificate is listed first,
    /// because the operator cannot connect to any member without it. The applications' certificate is listed next,
    /// because applications are waiting for it.
    /// </summary>
    public static IEnumerable<DesiredCertificate> IssuedByOperator(Diagnosis diagnosis, TlsSide side) =>
        diagnosis.View.Spec.Issuer(side) is { IsSelfSigned: true } ? All(diagnosis, side) : [];

    /// <summary>Returns all client-side or all peer-side certificates, regardless of the issuer.</summary>
    public static IEnumerable<DesiredCertificate> All(Diagnosis diagnosis, TlsSide side)
    {
        var cluster = diagnosis.View.Cluster;
        if (side == TlsSide.Client)
        {
            yield return new DesiredCertificate(
                side,
                SecretNames.Operator(cluster.Metadata.Name),
                // This common name must differ from the operator's user name. Otherwise, restoring data that contains
                // the operator's user would grant access to this certificate even if spec.auth is not set.
                CertificateNames.User(cluster, "store-operator-tls", isOperator: true),
                [],
                Member: null
            );
            yield return new DesiredCertificate(
                side,
                SecretNames.Applications(cluster.Metadata.Name),
                CertificateNames.ClientUser(cluster),
                [],
                Member: null
            );
        }

        foreach (var member in diagnosis.Members.Where(member => member.Health.State != MemberState.Leaving))
            yield return new DesiredCertificate(
                side,
                SecretNames.Member(member.Name, side),
                member.Name.ToString(),
                CertificateNames.ForMember(diagnosis.View, member.Name, side),
                member.Name
            );
    }
}
