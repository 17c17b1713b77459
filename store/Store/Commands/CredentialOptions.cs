using System.CommandLine;
using Store.Agent.Members;
using Store.Protocol;
using static Store.Commands.CommandOptions;

namespace Store.Commands;

/// <summary>The client credentials of long-running commands. All are files, so none appears in `ps`.</summary>
static class CredentialOptions
{
    static readonly Option<string> CaFile = Value("--cacert", "FILE", "CA certificates that verify the server."),
        CertFile = Value("--cert", "FILE", "Client certificate."),
        KeyFile = Value("--key", "FILE", "Private key of the client certificate."),
        User = Value("--user", "NAME", "User to authenticate as, if authentication is enabled."),
        PasswordFile = Value("--password-file", "FILE", "Password of that user.");

    public static readonly IReadOnlyList<Option> All = [CaFile, CertFile, KeyFile, User, PasswordFile];

    public static MemberOptions Read(ParseResult parsed, Uri endpoint)
    {
        if (parsed.IsGiven(CertFile) != parsed.IsGiven(KeyFile))
            throw new ConfigurationException("--cert and --key go together");
        if (parsed.IsGiven(User) != parsed.IsGiven(PasswordFile))
            throw new ConfigurationException("--user and --password-file go together");
        return new(
            endpoint,
            parsed.GetValue(CaFile),
            parsed.GetValue(CertFile),
            parsed.GetValue(KeyFile),
            parsed.GetValue(User),
            parsed.GetValue(PasswordFile)
        );
    }
}
