using System.Net;
using System.Net.Security;
using Store.Tls;

namespace Operator.Controller.Members;

/// <summary>Opens the way to a member.</summary>
/// <param name="shown">Is told the serial number of each certificate that the member shows and that can be
/// trusted.</param>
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
            // Whoever has taken over a pod could lead the operator to addresses that it reaches and they do not.
            AllowAutoRedirect = false,
            UseCookies = false,
            MaxResponseHeadersLength = 16,
        };
        if (endpoint.Tls is not { } tls)
            return handler;
        handler.ConnectCallback = (_, cancellation) =>
            SocketDialer.ConnectAsync(new DnsEndPoint(endpoint.Ip, endpoint.Port), source: null, cancellation);
        var certificate = SslStreamCertificateContext.Create(tls.Shown, additionalCertificates: null, offline: true);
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
