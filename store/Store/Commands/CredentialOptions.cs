using System.CommandLine;
using Store.Client;
using Store.Protocol;
using static Store.Cli.Options.CommandOptions;

namespace Store.Commands;

/// <summary>
/// Defines the client credential options of long-running commands. Secrets are read from files so that they do not
/// appear in <c>ps</c> output.
/// </summary>
static class CredentialOptions
{
    static readonly Option<string> CAFile = Value(
            "--cacert",
            "FILE",
            "CA bundle used to verify the server certificate."
        ),
        CertFile = Value("--cert", "FILE", "Client certificate for mTLS."),
        KeyFile = Value("--key", "FILE", "Private key of the client certificate."),
        User = Value("--user", "NAME", "User to authenticate as, if authentication is enabled."),
        PasswordFile = Value("--password-file", "FILE", "File that contains the password for --user.");

    public static readonly IReadOnlyList<Option> All = [CAFile, CertFile, KeyFile, User, PasswordFile];

    public static MemberOptions Read(ParseResult parsed, Uri endpoint)
    {
        if (parsed.IsSpecified(CertFile) != parsed.IsSpecified(KeyFile))
            throw new ConfigurationException("--cert and --key must be specified together");
        if (parsed.IsSpecified(User) != parsed.IsSpecified(PasswordFile))
            throw new ConfigurationException("--user and --password-file must be specified together");
        return new MemberOptions(endpoint)
        {
            CAFile = parsed.GetValue(CAFile),
            CertFile = parsed.GetValue(CertFile),
            KeyFile = parsed.GetValue(KeyFile),
            User = parsed.GetValue(User),
            PasswordFile = parsed.GetValue(PasswordFile),
        };
    }
}
