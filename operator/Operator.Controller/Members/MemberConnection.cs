using System.Net;
using System.Net.Security;
using Store.Tls;

namespace Operator.Controller.Members;

/// <summary>Creates the HTTP handler for a connection to a member.</summary>
/// <param name="shown">Called with the serial number of each trusted certificate that the member presents.</param>
delegate HttpMessageHandler MemberDialer(MemberEndpoint endpoint, Action<string>? shown);

/// <summary>Creates the HTTP handler for a member, in plaintext or with mTLS.</summary>
static class MemberConnection
{
    public static HttpMessageHandler Open(MemberEndpoint endpoint, Action<string>? shown)
    {
        var handler = new SocketsHttpHandler
        {
            ConnectTimeout = TimeSpan.FromSeconds(1),
            KeepAlivePingDelay = TimeSpan.FromSeconds(30),
            KeepAlivePingTimeout = TimeSpan.FromSeconds(5),
            UseProxy = false,
            // Do not follow redirects. A compromised pod could use them to send the operator to addresses that the
            // attacker cannot reach directly.
            AllowAutoRedirect = false,
            UseCookies = false,
            MaxResponseHeadersLength = 16,
        };
        if (endpoint.Tls is not { } tls)
            return handler;
        handler.ConnectCallback = (_, cancellation) =>
            SocketDialer.ConnectAsync(new DnsEndPoint(endpoint.Ip, endpoint.Port), source: null, cancellation);
        var certificate = SslStreamCertificateContext.Create(
            tls.ClientCertificate,
            additionalCertificates: null,
            offline: true
        );
        handler.SslOptions = TlsClient.Options(
            certificate,
            () => tls.Trusted,
            server =>
            {
                if (server.IsValid)
                    shown?.Invoke(server.Certificate.SerialNumber.ToLowerInvariant());
                return server.IsValid;
            }
        );
        return handler;
    }
}
