using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Store.Api.Health;
using Store.Config;
using Store.Net;
using Store.Net.Connections;
using Store.Net.Listeners;
using Store.Node;
using Store.Node.Bootstrap;
using Store.Node.Peers;
using Store.Protocol;
using Store.Rpc.Http;

namespace Store.Startup;

/// <summary>
/// Hosts the peer listener in a separate server. The listener opens before the member starts serving clients and closes
/// after the member has stopped serving them, so that leadership can be transferred during shutdown.
/// The listener uses HTTP/1.1 and accepts upgrades to the peer protocol. It also serves /members, /version, /health,
/// /raft/probing and /downgrade/enabled. A joining member learns its identity from /members.
/// </summary>
static class PeerPort
{
    /// <summary>
    /// Verifies that the peer ports are available. This check runs before anything is written to disk, because a new
    /// cluster would permanently record a wrong port.
    /// </summary>
    /// <exception cref="ConfigurationException">A port cannot be bound.</exception>
    public static void RequireFree(ServerOptions options)
    {
        foreach (var url in options.ListenPeerUrls.Where(url => UnixSockets.EndPointOf(url) is null))
        {
            if (options.ReusesPorts || !IPAddress.TryParse(url.DnsSafeHost, out var address))
                continue;
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            try
            {
                socket.Bind(new IPEndPoint(address, url.Port));
            }
            catch (SocketException exception)
            {
                throw CannotListen($"{url.OriginalString}: {exception.Message.ToLowerInvariant()}");
            }
        }
    }

    static ConfigurationException CannotListen(string reason) =>
        new(
            $"cannot listen on the peer URL: {reason}; stop the process that uses the port, or change"
                + $" --listen-peer-urls"
        );

    public static async Task<IAsyncDisposable> OpenAsync(
        ServerOptions options,
        TlsAcceptor? tls,
        StoreNode node,
        ILogger logger,
        CancellationToken cancellationToken
    )
    {
        var builder = WebApplication.CreateEmptyBuilder(new() { ApplicationName = "store" });
        var urls = options.ListenPeerUrls;
        var limit = ConnectionLimit.ForOperations(options.Memory.Shared.Connections.Usual, TimeProvider.System, logger);
        builder
            .WebHost.UseKestrelCore()
            .UseSockets(sockets =>
            {
                ListeningSockets.Apply(sockets, options.ReusesPorts);
                // Each connection's handler runs on the thread that received its data, which saves a thread wake-up and
                // a system call per Raft message. A handler that blocks delays only its own connection.
                sockets.UnsafePreferInlineScheduling = true;
                sockets.WaitForDataBeforeAllocatingBuffer = false;
            })
            .ConfigureKestrel(kestrel =>
            {
                kestrel.AddServerHeader = false;
                kestrel.Limits.RequestHeadersTimeout = TimeSpan.FromSeconds(5);
                foreach (var url in urls)
                    Listen(kestrel, url, tls, limit);
            });
        builder.Services.AddRoutingCore();
        var application = builder.Build();
        application.Use(
            (http, next) => http.Features.GetRequiredFeature<ConnectionSlot>().Activity.ServeAsync(http, next)
        );
        application.Run(http => HandleRequestAsync(http, options, node));
        try
        {
            await application.StartAsync(cancellationToken);
        }
        catch (IOException e)
        {
            await application.DisposeAsync();
            throw CannotListen(e.Message);
        }
        foreach (var url in urls)
            StartupLog.ServingPeers(logger, url.ToString());
        return application;
    }

    static void Listen(KestrelServerOptions kestrel, Uri url, TlsAcceptor? tls, ConnectionLimit limit)
    {
        void Configure(ListenOptions listen)
        {
            var usesTls = url.Scheme is "https" or "unixs";
            listen.Protocols = HttpProtocols.Http1;
            listen.Use(next =>
                connection =>
                {
                    limit.Enter(connection);
                    connection.Features.Set(
                        new ConnectionOrigin(connection, usesTls && tls!.RequiresClientCertificate)
                    );
                    return next(connection);
                }
            );
            if (usesTls)
                tls!.Use(listen);
            else
                InitialRead.AdmitPlaintext(listen);
        }

        if (UnixSockets.EndPointOf(url) is { } file)
        {
            UnixSockets.RemoveStale(file);
            kestrel.Listen(file, Configure);
        }
        else if (url.Host is "localhost")
            kestrel.ListenLocalhost(url.Port, Configure);
        // Treat 0.0.0.0 as any address, so that it also works on IPv6-only hosts.
        else if (url.Host is "0.0.0.0")
            kestrel.ListenAnyIP(url.Port, Configure);
        else if (IPAddress.TryParse(url.DnsSafeHost, out var address))
            kestrel.Listen(address, url.Port, Configure);
        else
            throw new ConfigurationException(
                $"--listen-peer-urls: expected an IP address to bind to in {url} (host names are allowed only in"
                    + $" advertised URLs)"
            );
    }

    static async Task ServeMembersAsync(HttpContext http, StoreNode node)
    {
        var body = await PeerMemberList.PrepareResponseAsync(
            http,
            node.Identity.ClusterId,
            node.Loop,
            TimeProvider.System
        );
        await PlainResponse.WriteAsync(http, StatusCodes.Status200OK, PlainResponse.Json, body);
    }

    static Task HandleRequestAsync(HttpContext http, ServerOptions options, StoreNode node)
    {
        Task TextAsync(string text, int status = StatusCodes.Status200OK) =>
            PlainResponse.WriteAsync(http, status, PlainResponse.Text, text);

        var loop = node.Loop;
        if (!CopyAccess.AdmitsPeer(options, loop.View, http.Features.GetRequiredFeature<ConnectionOrigin>()))
            return TextAsync("a peer of this shadow must run as its user\n", StatusCodes.Status403Forbidden);
        switch (http.Request.Path.Value)
        {
            case PeerHandshake.Path:
                return node.ServePeerAsync(http);
            case PeerMemberList.Path:
                return ServeMembersAsync(http, node);
            case "/version":
                return VersionEndpoint.ServeAsync(http, loop);
            // etcd members probe each other at this endpoint, and some tools also use it.
            case "/raft/probing":
                var now = DateTime.UtcNow.ToString("yyyy-MM-dd'T'HH:mm:ss.fffffff'Z'", CultureInfo.InvariantCulture);
                return TextAsync($$"""{"OK":true,"Now":"{{now}}"}""" + "\n");
            case "/downgrade/enabled":
                return TextAsync("false");
            case "/health":
                return loop.Status.Leader.IsNone
                    ? TextAsync(HealthChecks.HealthBody("RAFT NO LEADER"), StatusCodes.Status503ServiceUnavailable)
                    : TextAsync(HealthChecks.HealthBody(null));
            default:
                return PlainResponse.NotFoundAsync(http);
        }
    }
}
