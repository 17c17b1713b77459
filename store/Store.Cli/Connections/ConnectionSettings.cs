using System.CommandLine;
using Store.Client;
using Store.Protocol;
using static Store.Cli.Options.CommandOptions;

namespace Store.Cli.Connections;

/// <summary>
/// Defines etcdctl's flags for credentials, timeouts and limits. Every command that calls a member has them, including
/// the commands that do not select the member with <see cref="ConnectionOptions"/>.
/// </summary>
public static class ConnectionSettings
{
    static readonly Option<string> CAFile = Value(
        "--cacert",
        "FILE",
        "CA bundle that verifies the member's certificate."
    );
    static readonly Option<string> CertFile = Value("--cert", "FILE", "Client certificate.");
    static readonly Option<string> KeyFile = Value("--key", "FILE", "Private key of the client certificate.");
    static readonly Option<bool> SkipVerify = Switch(
        "--insecure-skip-tls-verify",
        "Do not verify the member's certificate."
    );
    internal static readonly Option<string> User = Value("--user", "NAME[:PASSWORD]", "User to authenticate as.");
    internal static readonly Option<string> Password = Value("--password", "PASSWORD", "Password for --user.");
    internal static readonly Option<string> PasswordFile = Value(
        "--password-file",
        "FILE",
        "File with the password for --user. Unlike --password, it does not appear in the process list."
    );
    static readonly Option<string> DialTimeout = Value(
        "--dial-timeout",
        "DURATION",
        $"Timeout for connecting (default: {GoDuration.Format(MemberOptions.DefaultDialTimeout)})."
    );
    static readonly Option<string> CommandTimeout = Value(
        "--command-timeout",
        "DURATION",
        "Timeout for each short request (default: 5s or more, depending on the request)."
    );
    static readonly Option<string> KeepAliveTime = Value(
        "--keepalive-time",
        "DURATION",
        $"Time before a silent connection is pinged (default: {GoDuration.Format(MemberOptions.DefaultKeepAlive)})."
    );
    static readonly Option<string> KeepAliveTimeout = Value(
        "--keepalive-timeout",
        "DURATION",
        $"Timeout for a ping (default: {GoDuration.Format(MemberOptions.DefaultKeepAlive)})."
    );
    static readonly Option<string> MaxRequestBytes = Value(
        "--max-request-bytes",
        "BYTES",
        "Size limit of a request (default: the member's limit)."
    );
    static readonly Option<string> MaxResponseBytes = Value(
        "--max-recv-bytes",
        "BYTES",
        "Size limit of a response (default: none)."
    );

    public static IReadOnlyList<Option> All { get; } =
    [
        CAFile,
        CertFile,
        KeyFile,
        SkipVerify,
        User,
        Password,
        PasswordFile,
        DialTimeout,
        CommandTimeout,
        KeepAliveTime,
        KeepAliveTimeout,
        MaxRequestBytes,
        MaxResponseBytes,
    ];

    /// <exception cref="ConfigurationException">A value is invalid, or the flags are incomplete.</exception>
    public static MemberOptions Read(FlagReader flags, Uri endpoint)
    {
        var options = new MemberOptions(endpoint)
        {
            CAFile = flags.Text(CAFile),
            CertFile = flags.Text(CertFile),
            KeyFile = flags.Text(KeyFile),
            InsecureSkipVerify = flags.Boolean(SkipVerify) ?? false,
            DialTimeout = flags.Duration(DialTimeout) is { Ticks: > 0 } timeout ? timeout : null,
            CommandTimeout = ReadCommandTimeout(flags),
            KeepAliveTime = flags.Duration(KeepAliveTime) ?? MemberOptions.DefaultKeepAlive,
            KeepAliveTimeout = flags.Duration(KeepAliveTimeout) ?? MemberOptions.DefaultKeepAlive,
            MaxRequestBytes = flags.ByteLimit(MaxRequestBytes),
            MaxResponseBytes = flags.ByteLimit(MaxResponseBytes),
        };
        if (options.CertFile is null != options.KeyFile is null)
            throw new ConfigurationException("--cert and --key must be specified together");
        return WithUser(options, flags);
    }

    public static TimeSpan? ReadCommandTimeout(FlagReader flags) => flags.Duration(CommandTimeout);

    /// <summary>Returns whether any TLS setting is present.</summary>
    internal static bool HasTls(FlagReader flags) =>
        flags.Boolean(SkipVerify) is true || flags.Text(CAFile) is not null || flags.Text(CertFile) is not null;

    /// <summary>Returns the user without a password. As in etcdctl, a separate password allows colons in it.</summary>
    internal static string? UserName(FlagReader flags) =>
        (flags.Text(Password) ?? flags.Text(PasswordFile)) is null ? flags.Text(User)?.Split(':')[0] : flags.Text(User);

    static MemberOptions WithUser(MemberOptions options, FlagReader flags)
    {
        if (flags.IsSpecified(Password) && flags.IsSpecified(PasswordFile))
            throw new ConfigurationException("--password and --password-file are mutually exclusive");
        if (flags.Text(User) is not { } user)
            return flags.IsSpecified(PasswordFile)
                ? throw new ConfigurationException("--password-file requires --user")
                : options;
        // Either flag takes precedence over the other's variable.
        if (!flags.IsSpecified(Password) && flags.Text(PasswordFile) is { } file)
            return options with { User = user, PasswordFile = file };
        if (flags.Text(Password) is { } password)
            return options with { User = user, Password = password };
        if (user.Split(':', 2) is [var name, var inline])
            return options with { User = name, Password = inline };
        // A suggested command repeats the user of ETCDCTL_USER, whose password still applies.
        var found =
            flags.Variable(User)?.Split(':', 2) is [var same, var inherited] && same == user
                ? inherited
                : PasswordPrompt.Read(user);
        return found is null
            ? throw new ConfigurationException(
                "--user requires a password; use --user NAME:PASSWORD, --password or --password-file"
            )
            : options with
            {
                User = user,
                Password = found,
            };
    }
}
