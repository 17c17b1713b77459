using System.CommandLine;
using Store.Client;
using Store.Protocol;

namespace Store.Cli.Connections;

/// <summary>
/// Defines the etcdctl-compatible options for connecting to a cluster. Each option falls back to etcdctl's environment
/// variable, such as ETCDCTL_ENDPOINTS for --endpoints. If neither an endpoint nor a TLS option is set, the
/// <see cref="KubeadmFiles"/> are used where they exist.
/// </summary>
public static class ConnectionOptions
{
    const string DefaultEndpoint = "127.0.0.1:2379";

    static readonly Option<string> EndpointList = Text(
            "--endpoints",
            "URLS",
            $"Comma-separated client URLs (default: {DefaultEndpoint}, with kubeadm's certificates if they exist)."
        ),
        CAFile = Text("--cacert", "FILE", "CA bundle that verifies the member's certificate."),
        CertFile = Text("--cert", "FILE", "Client certificate."),
        KeyFile = Text("--key", "FILE", "Private key of the client certificate."),
        User = Text("--user", "NAME[:PASSWORD]", "User to authenticate as."),
        Password = Text("--password", "PASSWORD", "Password for --user.");

    static readonly Option<bool> SkipVerify = new("--insecure-skip-tls-verify")
    {
        Description = "Do not verify the member's certificate.",
    };

    public static IReadOnlyList<Option> All { get; } =
    [EndpointList, CAFile, CertFile, KeyFile, User, Password, SkipVerify];

    /// <summary>Returns the endpoints as the user typed them. The result is never empty.</summary>
    public static string[] Endpoints(ParseResult parsed) =>
        (Value(parsed, EndpointList) ?? DefaultEndpoint).Split(
            ',',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
        )
            is { Length: > 0 } endpoints
            ? endpoints
            : throw new ConfigurationException("--endpoints must list at least one member");

    /// <summary>Builds the connection settings for an endpoint.</summary>
    /// <exception cref="ConfigurationException">The endpoint is invalid, or the options are incomplete.</exception>
    public static MemberOptions Read(ParseResult parsed, string endpoint)
    {
        var (caFile, cert, key) = (Value(parsed, CAFile), Value(parsed, CertFile), Value(parsed, KeyFile));
        if (cert is null != key is null)
            throw new ConfigurationException("--cert and --key must be specified together");
        var skipVerify = parsed.GetResult(SkipVerify) is { Implicit: false }
            ? parsed.GetValue(SkipVerify)
            : Variable(SkipVerify) is "true" or "1";
        var isDefault = !skipVerify && (Value(parsed, EndpointList) ?? caFile ?? cert) is null;
        if (isDefault && KubeadmFiles.Find() is { } kubeadm)
            (caFile, cert, key) = kubeadm;
        var url = UrlOf(endpoint, usesTls: skipVerify || cert is not null || caFile is not null);
        var (user, password) = (Value(parsed, User), Value(parsed, Password));
        if (user is not null && password is null)
            (user, password) = user.Split(':', 2) is [var name, var inline]
                ? (name, inline)
                : throw new ConfigurationException(
                    "--user requires a password; use --user NAME:PASSWORD, --password or ETCDCTL_PASSWORD"
                );
        return new MemberOptions(url)
        {
            CAFile = caFile,
            CertFile = cert,
            KeyFile = key,
            User = user,
            Password = password,
            InsecureSkipVerify = skipVerify,
        };
    }

    /// <summary>
    /// Returns the value of an option or of its environment variable, or <c>null</c> if neither is set.
    /// </summary>
    public static string? Value(ParseResult parsed, Option<string> option) =>
        parsed.GetValue(option) ?? Variable(option);

    static string? Variable(Option option) =>
        Environment.GetEnvironmentVariable("ETCDCTL_" + option.Name[2..].ToUpperInvariant().Replace('-', '_'))
            is { Length: > 0 } value
            ? value
            : null;

    static Uri UrlOf(string endpoint, bool usesTls)
    {
        var url = endpoint.Contains("://", StringComparison.Ordinal)
            ? endpoint
            : $"{(usesTls ? "https" : "http")}://{endpoint}";
        return Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.Scheme is ("http" or "https")
            ? uri
            : throw new ConfigurationException(
                $"invalid endpoint '{endpoint}' in --endpoints; use https://host:2379 or host:2379"
            );
    }

    static Option<string> Text(string name, string valueName, string description) =>
        new(name) { HelpName = valueName, Description = description };
}
