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

/// <summary>The sockets of one member's client side, taken before anything else starts: a port in use must not cost a
/// boot.</summary>
/// <param name="operations">The limit of the metrics ports and the debug socket.</param>
public sealed class ClientPorts(
    SocketTransportFactory sockets,
    ConnectionLimit operations,
    TimeProvider time,
    ILogger logger
) : IAsyncDisposable
{
    readonly List<SharedPort> clients = [];
    readonly List<SharedPort> http = [];
    readonly List<SharedPort> metrics = [];

    public IReadOnlyList<SharedPort> Clients => clients;

    /// <summary>For plain HTTP alone; the client ports are then for gRPC alone.</summary>
    public IReadOnlyList<SharedPort> Http => http;

    public IReadOnlyList<SharedPort> Metrics => metrics;

    /// <summary>See <see cref="DebugSocket"/>; null until the data directory is this member's.</summary>
    public SharedPort? Debug { get; private set; }

    /// <exception cref="ConfigurationException">A port is taken, or an address is not this machine's.</exception>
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
        var ports = new ClientPorts(sockets, operations, time, logger);
        var clientLimit = ConnectionLimit.ForClients(options.ConnectionBytes, time, logger);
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
            // One address may have several URLs: http:// and https://, as in etcd.
            foreach (var ofOne in urls.GroupBy(EndPointOf))
            {
                var endPoint = ofOne.Key;
                try
                {
                    if (endPoint is UnixDomainSocketEndPoint)
                        UnixSockets.RemoveAbandoned(endPoint);
                    var listener = await sockets.BindAsync(endPoint, cancellationToken);
                    bound.Add(
                        new(listener, [.. ofOne.SelectMany(url => ProtocolsOf(url)).Distinct()], limit, time, logger)
                    );
                    if (endPoint is UnixDomainSocketEndPoint)
                        File.SetUnixFileMode(endPoint.ToString()!, options.UnixSocketMode);
                }
                catch (AddressInUseException)
                {
                    throw new ConfigurationException(
                        $"listen {Network(endPoint)} {endPoint}: bind: address already in use; stop the"
                            + $" process that holds it or change --{flag}"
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

    /// <summary>Once the member holds its data directory: whatever stands there is of one that was killed.</summary>
    public async Task BindDebugAsync(string dataDirectory, CancellationToken cancellationToken)
    {
        if (DebugSocket.EndPointIn(dataDirectory) is not { } endPoint)
        {
            ListenerLog.DebugSocketMissing(logger, DebugSocket.PathIn(dataDirectory));
            return;
        }
        File.Delete(endPoint.ToString()!);
        Debug = new(await sockets.BindAsync(endPoint, cancellationToken), Plaintext, operations, time, logger);
    }

    /// <summary>
    /// With Kestrel's pinned memory pool, which only its service collection hands out. A factory made by hand rents
    /// each block from the shared array pool, whose caches are per thread: blocks rented on one and given back on
    /// another are allocated anew, 4 of the 10 KiB that a Put once allocated.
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
            });
        return new(builder.Build().Services.GetRequiredService<IOptions<SocketTransportOptions>>(), logging);
    }

    static ImmutableArray<ClientProtocol> Plaintext => [ClientProtocol.Http1, ClientProtocol.Http2];

    static ImmutableArray<ClientProtocol> ProtocolsOf(Uri url) =>
        url.Scheme is "https" or "unixs" ? [ClientProtocol.Tls] : Plaintext;

    static string Network(EndPoint endPoint) => endPoint is IPEndPoint ? "tcp" : "unix";

    static EndPoint EndPointOf(Uri url) =>
        UnixSockets.EndPointOf(url) ?? new IPEndPoint(AddressOf(url.Host.Trim('[', ']')), url.Port);

    /// <summary>0.0.0.0 is every address, of both families: a pod may have IPv6 alone.</summary>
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
        if (Debug is not { } debug)
            return;
        // Once: afterwards the file may be that of the next process.
        Debug = null;
        await debug.DisposeAsync();
        File.Delete(debug.EndPoint.ToString()!);
    }
}
