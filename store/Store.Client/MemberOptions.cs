using System.Net;
using System.Net.Security;

namespace Store.Client;

/// <summary>The settings for connecting to a member.</summary>
/// <param name="Endpoint">The member's client URL, which may name a Unix socket: unix:///PATH.</param>
public sealed record MemberOptions(Uri Endpoint)
{
    public static readonly TimeSpan DefaultDialTimeout = TimeSpan.FromSeconds(3);
    public static readonly TimeSpan DefaultKeepAlive = TimeSpan.FromSeconds(10);

    public static bool IsUnixSocket(Uri endpoint) => endpoint is { Scheme: "unix", Host: "" };

    /// <summary>
    /// The address to connect to, or <c>null</c> to resolve the endpoint's host. In both cases, the member's
    /// certificate must be valid for that host.
    /// </summary>
    public EndPoint? Address { get; init; }

    /// <summary>
    /// Returns new TLS options for each handshake, for credentials that are not in files. If it is set, it replaces
    /// <see cref="CAFile"/>, <see cref="CertFile"/>, <see cref="KeyFile"/> and <see cref="InsecureSkipVerify"/>.
    /// </summary>
    public Func<SslClientAuthenticationOptions>? Tls { get; init; }

    /// <summary>The CA bundle, or <c>null</c> to use the system trust store.</summary>
    public string? CAFile { get; init; }

    public string? CertFile { get; init; }

    public string? KeyFile { get; init; }

    /// <summary>Whether to skip verification of the member's certificate.</summary>
    public bool InsecureSkipVerify { get; init; }

    public string? User { get; init; }

    /// <summary>The password, if it is not read from a file.</summary>
    public string? Password { get; init; }

    /// <summary>The file with the password. It is read for every authentication, which allows rotation.</summary>
    public string? PasswordFile { get; init; }

    /// <summary>The limit for establishing a connection, or <c>null</c> for the default.</summary>
    public TimeSpan? DialTimeout { get; init; }

    /// <summary>The limit for each short request, or <c>null</c> to use the limit that suits the request.</summary>
    public TimeSpan? CommandTimeout { get; init; }

    /// <summary>How long a connection may be silent before it is pinged. Zero disables pings.</summary>
    public TimeSpan KeepAliveTime { get; init; } = DefaultKeepAlive;

    /// <summary>How long to wait for the response to a ping before the connection is closed.</summary>
    public TimeSpan KeepAliveTimeout { get; init; } = DefaultKeepAlive;

    /// <summary>The size limit of a request, or <c>null</c> to leave it to the member.</summary>
    public int? MaxRequestBytes { get; init; }

    /// <summary>The size limit of a response, or <c>null</c> for none.</summary>
    public int? MaxResponseBytes { get; init; }

    /// <summary>The size limit of a response's headers, which include the text of an error.</summary>
    public int MaxHeaderKiB { get; init; } = 64;

    /// <summary>Returns the current password, or <c>null</c> if there is none.</summary>
    /// <exception cref="ClientException">The password file cannot be read.</exception>
    public string? ReadPassword() => PasswordFile is null ? Password : CredentialFiles.ReadSecret(PasswordFile);
}
