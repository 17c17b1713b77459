using System.Net;
using Store.Backup.Targets;
using Store.Client;
using Store.Tls;

namespace Store.Backup.Restore;

/// <summary>The settings for downloading a file from a URL.</summary>
/// <param name="AuthorizationFile">
/// The file that contains the value of the Authorization header, or <c>null</c> to send none.
/// </param>
/// <param name="CAFile">
/// The PEM bundle of CAs that verify the server's certificate, or <c>null</c> to use the system trust store.
/// </param>
/// <param name="PublicHostsOnly">
/// Whether to allow only public addresses, so that the user who specifies the URL cannot reach other pods, the node or
/// the cloud metadata service.
/// </param>
public sealed record UrlOptions(string? AuthorizationFile, string? CAFile, bool PublicHostsOnly)
{
    internal ServerConnector CreateConnector(Uri url) =>
        new(url, CAFile, "specify its CA with --http-cacert (snapshot.caSecretRef on Kubernetes)");

    internal HttpMessageHandler CreateHandler(ServerConnector connector)
    {
        var connectTimeout = TimeSpan.FromSeconds(10);
        if (!PublicHostsOnly)
            return connector.CreateHandler(connectTimeout);
        // A proxy would resolve the host name itself and bypass the address check.
        var handler = connector.CreateDirectHandler(connectTimeout);
        handler.ConnectCallback = ConnectAsync;
        return handler;
    }

    /// <summary>Returns a message suffix if the proxy that the environment specifies for a URL is not used.</summary>
    internal string ProxyHint(Uri url, IWebProxy proxies) =>
        PublicHostsOnly && !proxies.IsBypassed(url) && proxies.GetProxy(url) is { } proxy
            ? $"; to use the proxy {proxy.Authority}, allow the URL with the operator's --allowed-snapshot-urls flag"
            : "";

    internal HttpRequestMessage CreateRequest(Uri url)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, url);
        if (
            AuthorizationFile is { } file
            && !request.Headers.TryAddWithoutValidation(
                "Authorization",
                CredentialFiles.ReadSecret(file).ReplaceLineEndings("")
            )
        )
            throw new BackupException(BackupFailure.Misconfigured, $"{file} does not contain a valid header value");
        return request;
    }

    /// <summary>
    /// Connects to the same addresses that were checked, because a second DNS lookup could return different ones.
    /// </summary>
    static async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context,
        CancellationToken cancellationToken
    )
    {
        var host = context.DnsEndPoint.Host;
        var port = context.DnsEndPoint.Port;
        var addresses = (await Dns.GetHostAddressesAsync(host, cancellationToken))
            .Where(PublicAddress.IsPublic)
            .ToArray();
        if (addresses.Length == 0)
            throw new BackupException(
                BackupFailure.Denied,
                $"{host} has no public address, and only public addresses are allowed; copy the file to a volume or"
                    + $" bucket, or allow the URL with the operator's --allowed-snapshot-urls flag"
            );
        return await SocketDialer.ConnectAsync(addresses, port, cancellationToken);
    }
}
