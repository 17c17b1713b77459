using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Store.Client;
using Store.Tls;

namespace Store.Replication.Sources;

/// <summary>Finds out whether a cluster requests client certificates, with TLS handshakes and no request.</summary>
public static class CertificateProbe
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>Returns whether any member requests a certificate, or <c>null</c> if that is unknown.</summary>
    public static async Task<bool?> IsRequestedAsync(IEnumerable<MemberOptions> members, CancellationToken canceled) =>
        (await Task.WhenAll(members.Select(member => IsRequestedAsync(member, canceled)))).Max();

    /// <summary>Returns whether a member that is in use requires the certificate that its client has.</summary>
    public static async Task<bool> RequiresAsync(MemberOptions member, CancellationToken canceled) =>
        member is { Endpoint.Scheme: "https", CertFile: not null } && await IsRequestedAsync(member, canceled) != false;

    /// <remarks>A member with an http URL may have switched to TLS, for which no CA is configured.</remarks>
    static async Task<bool?> IsRequestedAsync(MemberOptions member, CancellationToken canceled)
    {
        var isHttps = member.Endpoint.Scheme == Uri.UriSchemeHttps;
        var isRequested = false;
        var options = new ServerTrust(member.CAFile, caAdvice: "").SslOptions(member.InsecureSkipVerify || !isHttps);
        options.TargetHost = member.Endpoint.IdnHost;
        // The first call precedes the handshake. If it returns nothing, a request from the server causes a second one.
        // Only this callback reveals the request. It cannot return intermediates, but a rejection has the same result.
        options.LocalCertificateSelectionCallback = (_, _, _, server, _) =>
        {
            isRequested |= server is not null;
            // etcd would log each handshake without a certificate as a rejected connection.
            return isRequested && isHttps && member is { CertFile: { } certificate, KeyFile: { } key }
                ? CredentialFiles.ReadCertificate(certificate, key).TargetCertificate
                : null;
        };
        var isComplete = await TryHandshakeAsync(member.Endpoint, options, canceled);
        return isRequested || (isComplete && isHttps) ? isRequested : null;
    }

    static async Task<bool> TryHandshakeAsync(
        Uri url,
        SslClientAuthenticationOptions options,
        CancellationToken canceled
    )
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(canceled);
        limit.CancelAfter(Timeout);
        try
        {
            var address = new DnsEndPoint(url.IdnHost, url.Port);
            await using var tls = new SslStream(await SocketDialer.ConnectAsync(address, source: null, limit.Token));
            await tls.AuthenticateAsClientAsync(options, limit.Token);
            await tls.ShutdownAsync();
            // In TLS 1.3, the server verifies the client after the client's handshake has ended, and then closes.
            await tls.CopyToAsync(Stream.Null, limit.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return true;
        }
        catch (Exception e)
            when (e
                    is SocketException
                        or IOException
                        or AuthenticationException
                        or CryptographicException
                        or ClientException
                        or OperationCanceledException
            )
        {
            return false;
        }
    }
}
