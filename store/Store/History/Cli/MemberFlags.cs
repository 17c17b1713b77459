using Store.Agent;
using Store.Protocol;
using Store.Server;

namespace Store;

/// <summary>How a command reaches a member: etcdctl's flags, or its variables, ETCDCTL_ENDPOINTS for
/// --endpoints.</summary>
static class MemberFlags
{
    public const string Help = """
        Which cluster, as of etcdctl, also by its variables (ETCDCTL_ENDPOINTS, ETCDCTL_USER, ...):
          --endpoints '127.0.0.1:2379'        Client URLs; the first member that answers is asked.
          --cacert FILE                       Whose certificates are trusted.
          --cert FILE, --key FILE             The client's own certificate.
          --user NAME[:PASSWORD], --password  Who asks, when authentication is on.
          --insecure-skip-tls-verify          Take any certificate for the member's.
        """;

    public static readonly string[] All =
    [
        "endpoints",
        "cacert",
        "cert",
        "key",
        "user",
        "password",
        "insecure-skip-tls-verify",
    ];

    public static readonly string[] Booleans = ["insecure-skip-tls-verify"];

    /// <summary>Connected to the first endpoint that can be reached.</summary>
    /// <exception cref="BackupException">None can; it tells of the last.</exception>
    public static async Task<MemberClient> ConnectAsync(
        CommandArguments given,
        Func<string, string?> environment,
        CancellationToken cancellationToken
    )
    {
        var endpoints = EndpointsOf(given, environment);
        if (endpoints.Length == 0)
            throw new ConfigurationException("--endpoints names no member");
        for (var i = 0; ; i++)
        {
            var client = new MemberClient(OptionsOf(given, environment, endpoints[i]));
            try
            {
                await client.ReachAsync(cancellationToken);
                return client;
            }
            catch (BackupException) when (i < endpoints.Length - 1)
            {
                client.Dispose();
            }
            catch
            {
                client.Dispose();
                throw;
            }
        }
    }

    /// <summary>As they were typed.</summary>
    public static string[] EndpointsOf(CommandArguments given, Func<string, string?> environment) =>
        (Value(given, environment, "endpoints") ?? "127.0.0.1:2379").Split(
            ',',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
        );

    /// <exception cref="ConfigurationException">It is none.</exception>
    public static Uri UrlOf(CommandArguments given, Func<string, string?> environment, string endpoint)
    {
        var isSecured =
            Value(given, environment, "insecure-skip-tls-verify") is "true" or "1"
            || Value(given, environment, "cert") is not null
            || Value(given, environment, "cacert") is not null;
        var url = endpoint.Contains("://", StringComparison.Ordinal)
            ? endpoint
            : $"{(isSecured ? "https" : "http")}://{endpoint}";
        return Uri.TryCreate(url, UriKind.Absolute, out var uri) && uri.Scheme is ("http" or "https")
            ? uri
            : throw new ConfigurationException(
                $"--endpoints must name members as https://host:2379 or host:2379, not '{endpoint}'"
            );
    }

    /// <exception cref="ConfigurationException">They do not go together.</exception>
    public static MemberOptions OptionsOf(CommandArguments given, Func<string, string?> environment, string endpoint)
    {
        string? Of(string name) => Value(given, environment, name);
        var (cert, key) = (Of("cert"), Of("key"));
        if (cert is null != key is null)
            throw new ConfigurationException("--cert and --key go together");
        var url = UrlOf(given, environment, endpoint);
        var (user, password) = (Of("user"), Of("password"));
        if (user is not null && password is null && user.IndexOf(':', StringComparison.Ordinal) is >= 0 and var colon)
            (user, password) = (user[..colon], user[(colon + 1)..]);
        if (user is not null && password is null)
            throw new ConfigurationException(
                "--user needs a password: --user NAME:PASSWORD, --password, or ETCDCTL_PASSWORD"
            );
        return new(url, Of("cacert"), cert, key, user, PasswordFile: null)
        {
            Password = password,
            InsecureSkipVerify = Of("insecure-skip-tls-verify") is "true" or "1",
        };
    }

    /// <summary>Null when neither the flag nor its variable is given.</summary>
    public static string? Value(CommandArguments given, Func<string, string?> environment, string name) =>
        given.TextOrNull(name)
        ?? (
            environment("ETCDCTL_" + name.ToUpperInvariant().Replace('-', '_')) is { Length: > 0 } value ? value : null
        );
}
