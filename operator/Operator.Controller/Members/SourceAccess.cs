using Google.Protobuf;
using Operator.Core.Auth;
using Store.Protocol.Replication;

namespace Operator.Controller.Members;

/// <summary>
/// What the target of a tenant's move needs to replicate from a cluster. The target uses the password once.
/// It stores only the operator's certificate, which names no user (see <see cref="Core.Tls.DesiredCertificate"/>).
/// </summary>
/// <param name="urls">The members' URLs. Unlike the Service's name, they are in every member certificate.</param>
sealed class SourceAccess(IReadOnlyList<string> urls, MemberTrust tls, string password)
{
    public Source ToSource(string tenant) =>
        new()
        {
            Urls = { urls },
            Tenant = tenant,
            Files =
            {
                ["ca.crt"] = ByteString.CopyFromUtf8(tls.TrustedPem),
                ["tls.crt"] = ByteString.CopyFromUtf8(tls.ClientCertificatePem),
                ["tls.key"] = ByteString.CopyFromUtf8(tls.ClientKeyPem),
                ["username"] = ByteString.CopyFromUtf8(SystemUser.Operator.User),
                ["password"] = ByteString.CopyFromUtf8(password),
            },
        };
}
