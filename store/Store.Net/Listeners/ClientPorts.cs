using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Server.Kestrel.Transport.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Store.Net.Connections;
using Store.Protocol;

namespace Store.Net.Listeners;

/// <summary>
/// Owns the client-facing sockets of a member. They are bound before anything else starts, so that a port conflict is
/// detected before the member spends time on startup.
/// </summary>
/// <param name="clientLimit">The connection limit for the client ports and the owner's socket.</param>
/// <param name="operations">The connection limit for the metrics ports and the debug socket.</param>
public sealed class ClientPorts(
    SocketTransportFactory sockets,
    ConnectionLimit clientLimit,
    ConnectionLimit operations,
    TimeProvider time,
    ILogger logger
) : IAsyncDisposable
{
    readonly List<SharedPort> clients = [];
    readonly List<SharedPort> http = [];
    readonly List<SharedPort> metrics = [];

    public ConnectionLimit ClientLimit => clientLimit;

    public IReadOnlyList<SharedPort> Clients => clients;

    /// <summary>The ports that serve only HTTP. If any are configured, the client ports serve only gRPC.</summary>
    public IReadOnlyList<SharedPort> Http => http;

    public IReadOnlyList<SharedPort> Metrics => metrics;

    /// <summary>
    /// The port of the <see cref="DebugSocket"/>, or <c>null</c> until the member has locked its data directory.
    /// </summary>
    public SharedPort? Debug { get; private set; }

    /// <summary>The client socket in a shadow's data directory, which only the member's user can open.</summary>
    public SharedPort? Owner { get; private set; }

    /// <summary>Binds the client, HTTP and metrics ports.</summary>
    /// <exception cref="ConfigurationException">
    /// A port is already in use, or an address is not local to this machine.
    /// </exception>
    public static async Task<ClientPorts> BindAsync(
        ListenerOptions options,
        ILoggerFactory logging,
        TimeProvider time,
        CancellationToken cancellationToken
    )
    {
        var sockets = CreateTransport(options, logging);
        var logger = logging.CreateLogger("Store.Listener");
        var operations = ConnectionLimit.ForOperations(options.ConnectionBytes, time, logger);
        var clientLimit = ConnectionLimit.ForClients(options.ConnectionBytes, time, logger);
        var ports = new ClientPorts(sockets, clientLimit, operations, time, logger);
        try
        {
            await BindAllAsync("listen-client-urls", options.ClientUrls, ports.clients, clientLimit);
            await BindAllAsync("listen-client-http-urls", options.HttpUrls, ports.http, clientLimit);
            await BindAllAsync("listen-metrics-urls", options.MetricsUrls, ports.metrics, operations);
            return ports;
        }
        catch
        {
            await ports.DisposeAsync();
            throw;
        }

        async Task BindAllAsync(string flag, ImmutableArray<Uri> urls, List<SharedPort> bound, ConnectionLimit limit)
        {
            // As in etcd, an http:// URL and an https:// URL can share one address.
            foreach (var endPointUrls in urls.GroupBy(EndPointOf))
            {
                var endPoint = endPointUrls.Key;
                try
                {
                    if (endPoint is UnixDomainSocketEndPoint)
                        UnixSockets.RemoveStale(endPoint);
                    var listener = await sockets.BindAsync(endPoint, cancellationToken);
                    bound.Add(
                        new(
                            listener,
                            [.. endPointUrls.SelectMany(url => ProtocolsOf(url)).Distinct()],
                            limit,
                            time,
                            logger
                        )
                    );
                    if (endPoint is UnixDomainSocketEndPoint)
                        File.SetUnixFileMode(endPoint.ToString()!, options.UnixSocketMode);
                }
                catch (AddressInUseException)
                {
                    throw new ConfigurationException(
                        $"listen {Network(endPoint)} {endPoint}: bind: address already in use; stop the process that is"
                            + $" using the address or change --{flag}"
                    );
                }
                catch (SocketException exception)
                {
                    throw new ConfigurationException(
                        $"listen {Network(endPoint)} {endPoint}: {exception.Message.ToLowerInvariant()}; check --{flag}"
                    );
                }
            }
        }
    }

    /// <summary>
    /// Binds the debug socket. Call this method only after locking the data directory. The lock guarantees that any
    /// existing socket file was left behind by a killed process.
    /// </summary>
    public async Task BindDebugAsync(string dataDirectory, CancellationToken cancellationToken)
    {
        var path = DebugSocket.PathIn(dataDirectory);
        if ((Debug = await BindPrivateAsync(path, operations, cancellationToken)) is null)
            ListenerLog.DebugSocketMissing(logger, path);
    }

    /// <summary>Binds the <see cref="Owner"/> socket. The data directory must be locked.</summary>
    public async Task BindOwnerAsync(string dataDirectory, CancellationToken cancellationToken)
    {
        var path = Path.Combine(Path.GetFullPath(dataDirectory), "client.sock");
        if ((Owner = await BindPrivateAsync(path, clientLimit, cancellationToken)) is null)
            ListenerLog.OwnerSocketMissing(logger, path);
    }

    /// <summary>The umask closes the socket to other users. Returns <c>null</c> if the path is too long.</summary>
    async Task<SharedPort?> BindPrivateAsync(string path, ConnectionLimit limit, CancellationToken cancellationToken)
    {
        if (UnixSockets.EndPointAt(path) is not { } endPoint)
            return null;
        File.Delete(path);
        return new(await sockets.BindAsync(endPoint, cancellationToken), Plaintext, limit, time, logger);
    }

    /// <summary>
    /// Creates a socket transport that uses Kestrel's pinned memory pool, which is available only through dependency
    /// injection. A manually constructed factory rents blocks from the shared array pool, which has per-thread caches.
    /// That pool keeps allocating new blocks when they are rented on one thread and returned on another. In
    /// measurements, this caused 4 KiB of the 10 KiB allocated for each Put request.
    /// </summary>
    static SocketTransportFactory CreateTransport(ListenerOptions options, ILoggerFactory logging)
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ApplicationName = "store" });
        builder
            .WebHost.UseKestrelCore()
            .UseSockets(sockets =>
            {
                ListeningSockets.Apply(sockets, options.ReusePort);
                sockets.MaxReadBufferSize = options.SocketBufferBytes;
                sockets.MaxWriteBufferSize = Math.Min(options.SocketBufferBytes, 64 << 10);
                // BatchingWriter already sends from the thread pool, and HTTP/2 parses its input there. Socket events
                // are still dispatched to the thread pool, so a slow handler cannot stall other connections.
                sockets.UnsafePreferInlineScheduling = true;
            });
        return new(builder.Build().Services.GetRequiredService<IOptions<SocketTransportOptions>>(), logging);
    }

    static ImmutableArray<ClientProtocol> Plaintext => [ClientProtocol.Http1, ClientProtocol.Http2];

    static ImmutableArray<ClientProtocol> ProtocolsOf(Uri url) =>
        url.Scheme is "https" or "unixs" ? [ClientProtocol.Tls] : Plaintext;

    static string Network(EndPoint endPoint) => endPoint is IPEndPoint ? "tcp" : "unix";

    static EndPoint EndPointOf(Uri url) =>
        UnixSockets.EndPointOf(url) ?? new IPEndPoint(AddressOf(url.Host.Trim('[', ']')), url.Port);

    /// <summary>
    /// Parses a listen address. 0.0.0.0 binds to all IPv4 and IPv6 addresses, because a pod may be IPv6-only.
    /// </summary>
    static IPAddress AddressOf(string host) =>
        host switch
        {
            "localhost" => IPAddress.Loopback,
            "0.0.0.0" when Socket.OSSupportsIPv6 => IPAddress.IPv6Any,
            _ => IPAddress.Parse(host),
        };

    public async ValueTask DisposeAsync()
    {
        foreach (var port in clients.Concat(http).Concat(metrics))
            await port.DisposeAsync();
        // Delete the socket files only once, because the next member process may already have created new sockets at
        // the same paths.
        SharedPort?[] files = [Debug, Owner];
        (Debug, Owner) = (null, null);
        foreach (var port in files.OfType<SharedPort>())
        {
            await port.DisposeAsync();
            File.Delete(port.EndPoint.ToString()!);
        }
    }
}
