using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Store.Backup.Monitoring;
using Store.Client;
using Store.Tls;

namespace Store.Backup.Startup;

/// <summary>
/// Serves control requests over mTLS. The agent uses the same certificate as for connections to its member. Callers
/// must present a client certificate that the member would accept. Metrics, status and health checks are still served
/// in plaintext, because they are read-only.
/// </summary>
static class ControlEndpoint
{
    static readonly TimeSpan HandshakeTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Starts the server and returns once it is listening.</summary>
    /// <param name="url">An https URL whose host is an IP address.</param>
    public static async Task<WebApplication> ServeAsync(Uri url, MemberOptions member, AgentState state)
    {
        if (member is not { CAFile: { } ca, CertFile: { } cert, KeyFile: { } key })
            throw new BackupException(
                BackupFailure.Misconfigured,
                "--listen-control-urls requires --cert and --key for the server certificate, and --cacert to verify"
                    + " client certificates"
            );
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .ConfigureKestrel(kestrel => kestrel.Listen(AddressOf(url), url.Port, listen =>
                {
                    listen.Protocols = HttpProtocols.Http1;
                    listen.UseHttps(
                        new TlsHandshakeCallbackOptions
                        {
                            OnConnection = _ => ValueTask.FromResult(CreateTlsOptions(ca, cert, key)),
                            HandshakeTimeout = HandshakeTimeout,
                        }
                    );
                }));
        var application = builder.Build();
        application.Run(http => RespondAsync(http, state, member));
        return await SidecarServer.ListenAsync(application, "listen-control-urls", url);
    }

    /// <summary>
    /// Returns the IP address of a URL. Host names are rejected, because they require a lookup and can resolve to
    /// several addresses.
    /// </summary>
    static IPAddress AddressOf(Uri url) =>
        url.Scheme == Uri.UriSchemeHttps && IPAddress.TryParse(url.DnsSafeHost, out var address)
            ? DualStack(address)
            : throw new BackupException(
                BackupFailure.Misconfigured,
                $"--listen-control-urls must be an https URL with an IP address, such as https://0.0.0.0:2386, not"
                    + $" {url}"
            );

    /// <summary>Treats 0.0.0.0 as all IPv4 and IPv6 addresses, because a pod may have only an IPv6 address.</summary>
    static IPAddress DualStack(IPAddress address) =>
        address.Equals(IPAddress.Any) && Socket.OSSupportsIPv6 ? IPAddress.IPv6Any : address;

    static SslServerAuthenticationOptions CreateTlsOptions(string ca, string cert, string key) =>
        new()
        {
            ServerCertificateContext = CredentialFiles.ReadCertificate(cert, key),
            ClientCertificateRequired = true,
            AllowTlsResume = false,
            // The policy keeps SslStream from downloading the issuers that a caller's certificate names.
            CertificateChainPolicy = ChainValidator.Policy([]),
            RemoteCertificateValidationCallback = (_, certificate, chain, _) =>
                certificate is X509Certificate2 presented
                && ChainValidator
                    .Validate(presented, chain, CredentialFiles.ReadCAs(ca), ChainValidator.ClientAuth)
                    .IsTrusted,
        };

    static Task RespondAsync(HttpContext http, AgentState state, MemberOptions member)
    {
        if (
            http.Request.Path.Value is FullBackupEndpoint.Path or FullBackupEndpoint.ReleasePath
            && HttpMethods.IsPost(http.Request.Method)
        )
            return FullBackupEndpoint.HandleAsync(http, state, member);
        http.Response.StatusCode = StatusCodes.Status404NotFound;
        return http.Response.WriteAsync("404 page not found\n");
    }
}
