using System.Net;
using Store.Client;

namespace Operator.Controller.Members;

/// <summary>Creates the HTTP handler for a connection to a member. The simulation replaces it.</summary>
/// <param name="shown">Called with the serial number of each trusted certificate that the member presents.</param>
delegate HttpMessageHandler MemberDialer(MemberEndpoint endpoint, Action<string>? shown);

/// <summary>The operator's settings for a connection to a member, which may be hostile.</summary>
static class MemberConnection
{
    /// <summary>
    /// Longer than a status call waits, because a new operator on a busy node needs seconds for its first handshake.
    /// The call gives up at its own deadline, and the connection then serves the next reconcile.
    /// </summary>
    static readonly TimeSpan DialTimeout = TimeSpan.FromSeconds(7);

    public static HttpMessageHandler Open(MemberEndpoint endpoint, Action<string>? shown) =>
        MemberTransport.CreateHandler(OptionsFor(endpoint, shown));

    public static MemberOptions OptionsFor(MemberEndpoint endpoint, Action<string>? shown)
    {
        var plaintext = new MemberOptions(new Uri(endpoint.Url))
        {
            DialTimeout = DialTimeout,
            KeepAliveTime = TimeSpan.FromSeconds(30),
            KeepAliveTimeout = TimeSpan.FromSeconds(5),
            MaxResponseBytes = endpoint.MaxResponseBytes,
            MaxHeaderKiB = 16,
        };
        if (endpoint.Tls is not { } trust)
            return plaintext;
        return plaintext with
        {
            Address = new DnsEndPoint(endpoint.Ip, endpoint.Port),
            Tls = () => trust.SslOptions(shown),
        };
    }
}
