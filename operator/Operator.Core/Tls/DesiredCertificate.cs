using Operator.Core.Model;

namespace Operator.Core.Tls;

/// <summary>A certificate that the operator or cert-manager has to issue.</summary>
/// <param name="Secret">Name of the Secret that holds it.</param>
/// <param name="CommonName">Of a client it is the user, where users are known by their certificate.</param>
/// <param name="Names">DNS names and addresses; none for who only dials.</param>
/// <param name="Member">Null for those of the operator and of applications.</param>
public sealed record DesiredCertificate(
    TlsSide Side,
    string Secret,
    string CommonName,
    IReadOnlyList<string> Names,
    MemberName? Member
)
{
    /// <summary>The operator's first, for without it nobody is observed; then what applications wait for.</summary>
    public static IEnumerable<DesiredCertificate> Of(Diagnosis diagnosis, TlsSide side) =>
        diagnosis.View.Spec.Issuer(side) is { IsSelfSigned: true } ? OfAll(diagnosis, side) : [];

    /// <summary>Whoever signs them.</summary>
    public static IEnumerable<DesiredCertificate> OfAll(Diagnosis diagnosis, TlsSide side)
    {
        var cluster = diagnosis.View.Cluster;
        if (side == TlsSide.Client)
        {
            yield return new DesiredCertificate(
                side,
                SecretNames.Operator(cluster.Metadata.Name),
                // Not the name of the operator's user: restored data would admit it although spec.auth is absent.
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
                CertificateNames.Of(diagnosis.View, member.Name, side),
                member.Name
            );
    }
}
