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

    static async Task<bool?> IsRequestedAsync(MemberOptions member, CancellationToken canceled)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(canceled);
        limit.CancelAfter(Timeout);
        // The certificate comes first, because etcd logs each handshake without one as a rejected connection.
        return await ProbeWithCertificateAsync(member, limit.Token) ?? await ProbeAnonymouslyAsync(member, limit.Token);
    }

    static async Task<bool?> ProbeWithCertificateAsync(MemberOptions member, CancellationToken canceled) =>
        member is { Endpoint.Scheme: "https", CertFile: { } certificate, KeyFile: { } key }
            ? await TryHandshakeAsync(
                member,
                options => options.ClientCertificateContext = CredentialFiles.ReadCertificate(certificate, key),
                canceled
            )
            : null;

    /// <summary>Notices the request even if the handshake fails.</summary>
    static async Task<bool?> ProbeAnonymouslyAsync(MemberOptions member, CancellationToken canceled)
    {
        var isRequested = false;
        // The first call precedes the handshake. If it returns nothing, a request from the server causes a second one.
        LocalCertificateSelectionCallback notice = (_, _, _, server, _) =>
        {
            isRequested |= server is not null;
            return null;
        };
        var result = await TryHandshakeAsync(
            member,
            options => options.LocalCertificateSelectionCallback = notice,
            canceled
        );
        if (isRequested)
            return true;
        return member.Endpoint.Scheme == Uri.UriSchemeHttps ? result : null;
    }

    /// <summary>Returns whether a certificate was requested and sent, or <c>null</c> if the handshake failed.</summary>
    static async Task<bool?> TryHandshakeAsync(
        MemberOptions member,
        Action<SslClientAuthenticationOptions> configure,
        CancellationToken canceled
    )
    {
        var url = member.Endpoint;
        // A member with an http URL may have switched to TLS, for which no CA is configured.
        var skipsVerification = member.InsecureSkipVerify || url.Scheme != Uri.UriSchemeHttps;
        var options = new ServerTrust(member.CAFile, caAdvice: "").SslOptions(skipsVerification);
        options.TargetHost = url.IdnHost;
        try
        {
            configure(options);
            var address = new DnsEndPoint(url.IdnHost, url.Port);
            await using var tls = new SslStream(await SocketDialer.ConnectAsync(address, source: null, canceled));
            await tls.AuthenticateAsClientAsync(options, canceled);
            var isSent = tls.IsMutuallyAuthenticated;
            await tls.ShutdownAsync();
            // In TLS 1.3, the server verifies the client after the client's handshake has ended, and then closes.
            await tls.CopyToAsync(Stream.Null, canceled).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return isSent;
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
            return null;
        }
    }
}
