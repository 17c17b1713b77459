using System.Net;
using Store.Agent.Targets;
using Store.Tls;

namespace Store.Agent.Restore;

/// <summary>How a file at a URL is reached.</summary>
/// <param name="AuthorizationFile">With the value of that header; null for none.</param>
/// <param name="CaFile">With the authorities (PEM) that the server's certificate has to be of; null for the
/// machine's.</param>
/// <param name="PublicHostsOnly">Who names the URL may not reach what this machine reaches: neighbours, its node, or a
/// cloud's metadata.</param>
public sealed record UrlOptions(string? AuthorizationFile, string? CaFile, bool PublicHostsOnly)
{
    internal ServerConnector ConnectionsTo(Uri url) =>
        new(url, CaFile, "give its authority with --http-cacert (on Kubernetes the field is snapshot.caSecretRef)");

    internal SocketsHttpHandler Handler(ServerConnector connections)
    {
        var handler = connections.Handler(TimeSpan.FromSeconds(10));
        if (!PublicHostsOnly)
            return handler;
        // A proxy would look names up by itself.
        handler.UseProxy = false;
        handler.ConnectCallback = ConnectAsync;
        return handler;
    }

    internal HttpRequestMessage Request(Uri url)
    {
        var request = new HttpRequestMessage(HttpMethod.Get, url);
        if (
            AuthorizationFile is { } file
            && !request.Headers.TryAddWithoutValidation(
                "Authorization",
                CertificateFiles.Read(file, File.ReadAllText).Trim().ReplaceLineEndings("")
            )
        )
            throw new BackupException(BackupFailure.Misconfigured, $"{file} holds no value of a header");
        return request;
    }

    /// <summary>The address that was judged is the one that is connected to: a name may lead elsewhere the next
    /// time.</summary>
    static async ValueTask<Stream> ConnectAsync(
        SocketsHttpConnectionContext context,
        CancellationToken cancellationToken
    )
    {
        var (host, port) = (context.DnsEndPoint.Host, context.DnsEndPoint.Port);
        var addresses = (await Dns.GetHostAddressesAsync(host, cancellationToken)).Where(PublicAddress.Is).ToArray();
        if (addresses.Length == 0)
            throw new BackupException(
                BackupFailure.Denied,
                $"{host} has no public address, and only those are allowed; put the file into a volume or"
                    + " bucket, or have the operator allow the URL (--allowed-snapshot-urls)"
            );
        return await SocketDialer.ConnectAsync(addresses, port, cancellationToken);
    }
}
