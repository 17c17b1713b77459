using System.Net;
using System.Net.Security;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json.Nodes;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;
using Operator.Controller.Members;
using Store.Tls;
using Ports = Operator.Core.Model.Ports;

namespace Operator.Tests;

/// <summary>
/// Serves a <see cref="Simulation"/> over sockets so that a real operator process can run against it. The API server
/// listens on a port, and the members listen on their pod IPs, which are loopback addresses. The simulation then
/// advances in real time.
/// </summary>
sealed class SimulatedServer : IAsyncDisposable
{
    static readonly TimeSpan TickInterval = TimeSpan.FromSeconds(0.5);

    /// <summary>The interval at which the API server sends bookmarks on an idle watch.</summary>
    static readonly TimeSpan BookmarkInterval = TimeSpan.FromMinutes(1);

    readonly Lock gate = new();
    readonly CancellationTokenSource stop = new();
    readonly Simulation simulation;
    readonly SimulatedWatches watches;
    readonly HttpMessageInvoker api;
    readonly WebApplication app;
    Task tickLoop = Task.CompletedTask;

    SimulatedServer(Simulation simulation, int addresses)
    {
        this.simulation = simulation;
        watches = new SimulatedWatches(simulation.Table);
        api = new HttpMessageInvoker(new SimulatedApi(simulation.Table, simulation.Writes));
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(kestrel =>
        {
            kestrel.Listen(IPAddress.Loopback, 0);
            for (var number = 1; number <= addresses; number++)
                kestrel.Listen(IPAddress.Parse(simulation.Kubernetes.AddressOf(number)), Ports.Client, listen =>
                {
                    listen.Protocols = HttpProtocols.Http2;
                    listen.UseHttps(new TlsHandshakeCallbackOptions { OnConnection = HandshakeAsync });
                });
        });
        app = builder.Build();
        app.Run(context =>
            context.Connection.LocalPort == Ports.Client ? HandleMemberAsync(context)
            : context.Request.Query.ContainsKey("watch") ? WatchAsync(context)
            : HandleApiAsync(context)
        );
    }

    /// <summary>The URL of the API server.</summary>
    public Uri Url { get; private set; } = null!;

    /// <summary>Starts serving a simulation.</summary>
    /// <param name="simulation">A simulation without in-process operators.</param>
    /// <param name="addresses">The number of pod IPs to listen on.</param>
    public static async Task<SimulatedServer> StartAsync(Simulation simulation, int addresses)
    {
        var server = new SimulatedServer(simulation, addresses);
        await server.app.StartAsync();
        server.Url = new Uri(
            server.app.Urls.Single(url => !url.EndsWith($":{Ports.Client}", StringComparison.Ordinal))
        );
        server.tickLoop = Task.Run(server.RunTicksAsync);
        return server;
    }

    /// <summary>Reads or modifies the simulation between two ticks.</summary>
    public T WithSimulation<T>(Func<Simulation, T> action)
    {
        lock (gate)
        {
            var result = action(simulation);
            watches.Notify();
            return result;
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await tickLoop;
        await app.StopAsync();
        await app.DisposeAsync();
        api.Dispose();
        stop.Dispose();
    }

    async Task RunTicksAsync()
    {
        using var timer = new PeriodicTimer(TickInterval);
        try
        {
            while (await timer.WaitForNextTickAsync(stop.Token))
            {
                WithSimulation(simulation =>
                {
                    simulation.RunTo(DateTimeOffset.UtcNow);
                    return true;
                });
            }
        }
        catch (OperationCanceledException)
        {
            // The test has finished.
        }
    }

    async Task HandleApiAsync(HttpContext context)
    {
        using var request = await ReadAsync(context.Request);
        using var response = Send(api, request);
        context.Response.StatusCode = (int)response.StatusCode;
        context.Response.ContentType = "application/json";
        await response.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
    }

    ValueTask<SslServerAuthenticationOptions> HandshakeAsync(TlsHandshakeCallbackContext context)
    {
        var address = ((IPEndPoint)context.Connection.LocalEndPoint!).Address.ToString();
        var files = WithSimulation(world => world.Store.At(address)?.Certificates)
            ?? throw new IOException($"no member is running at {address}");
        string File(string entry) => files.File(SimulatedTls.Client, entry)!;
        var trusted = new X509Certificate2Collection();
        trusted.ImportFromPem(File("ca.crt"));
        var certificate = X509Certificate2.CreateFromPem(File("tls.crt"), File("tls.key"));
        return new(
            new SslServerAuthenticationOptions
            {
                ServerCertificateContext = SslStreamCertificateContext.Create(certificate, trusted, offline: true),
                ClientCertificateRequired = true,
                CertificateChainPolicy = ChainValidator.Policy(trusted, ChainValidator.ClientAuth),
            }
        );
    }

    async Task HandleMemberAsync(HttpContext context)
    {
        var address = context.Connection.LocalIpAddress!.ToString();
        if (WithSimulation(world => world.Store.Unresponsive.Contains(address)))
        {
            await Task.Delay(Timeout.Infinite, context.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return;
        }

        using var member = new HttpMessageInvoker(
            new SimulatedMembers(
                simulation.Store,
                tls: null,
                simulation.Writes,
                new MemberEndpoint(address, Ports.Client, address, Tls: null),
                onCertificate: null
            )
        );
        using var request = await ReadAsync(context.Request);
        try
        {
            using var response = Send(member, request);
            context.Response.ContentType = "application/grpc";
            await response.Content.CopyToAsync(context.Response.Body, context.RequestAborted);
            foreach (var (name, values) in response.TrailingHeaders)
                context.Response.AppendTrailer(name, values.Single());
        }
        catch (HttpRequestException)
        {
            // No member is running at this address.
            context.Abort();
        }
    }

    /// <summary>
    /// Sends a request to the simulation. As with in-process operators, requests are handled one at a time.
    /// </summary>
    HttpResponseMessage Send(HttpMessageInvoker to, HttpRequestMessage request) =>
        WithSimulation(_ => to.SendAsync(request, CancellationToken.None).GetAwaiter().GetResult());

    static async Task<HttpRequestMessage> ReadAsync(HttpRequest request)
    {
        var body = new MemoryStream();
        await request.Body.CopyToAsync(body);
        var read = new HttpRequestMessage(
            new HttpMethod(request.Method),
            $"http://simulated{request.Path}{request.QueryString}"
        )
        {
            Content = new ByteArrayContent(body.ToArray()),
        };
        if (request.ContentType is { } type)
            read.Content.Headers.TryAddWithoutValidation("Content-Type", type);
        if (request.Headers.TryGetValue("token", out var token))
            read.Headers.TryAddWithoutValidation("token", token.ToString());
        return read;
    }

    async Task WatchAsync(HttpContext context)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, stop.Token);
        end.CancelAfter(
            TimeSpan.FromSeconds(
                int.Parse(context.Request.Query["timeoutSeconds"]!, System.Globalization.CultureInfo.InvariantCulture)
            )
        );
        var watch = WithSimulation(_ => watches.Open(context.Request));
        context.Response.ContentType = "application/json";
        try
        {
            await context.Response.Body.FlushAsync(end.Token);
            while (true)
            {
                var (lines, more) = WithSimulation(_ => watch.Read());
                foreach (var line in lines)
                    await context.Response.WriteAsync(line + "\n", end.Token);
                await context.Response.Body.FlushAsync(end.Token);
                try
                {
                    await more.WaitAsync(BookmarkInterval, end.Token);
                }
                catch (TimeoutException)
                {
                    await context.Response.WriteAsync(WithSimulation(_ => watch.Bookmark()) + "\n", end.Token);
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The watch timed out, or the client disconnected.
        }
    }
}

/// <summary>Manages the watches on the history of a simulated API server.</summary>
sealed class SimulatedWatches(ObjectTable table)
{
    TaskCompletionSource more = new(TaskCreationOptions.RunContinuationsAsynchronously);
    int notified;

    /// <summary>Wakes the waiting watches if there are new events.</summary>
    public void Notify()
    {
        if (notified == table.History.Count)
            return;
        notified = table.History.Count;
        more.SetResult();
        more = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    public SimulatedWatch Open(HttpRequest request)
    {
        var parts = request.Path.Value!.Trim('/').Split('/');
        var scope = Array.IndexOf(parts, "namespaces");
        var from = long.Parse(request.Query["resourceVersion"]!, System.Globalization.CultureInfo.InvariantCulture);
        return new SimulatedWatch(
            this,
            parts[^1],
            scope < 0 ? null : parts[scope + 1],
            request.Query["labelSelector"],
            from
        );
    }

    /// <summary>Represents one open watch.</summary>
    /// <param name="space">The namespace, or <c>null</c> for all namespaces.</param>
    /// <param name="selector">A label selector of the form name=value, or <c>null</c> for all objects.</param>
    public sealed class SimulatedWatch(SimulatedWatches all, string plural, string? space, string? selector, long from)
    {
        int read;

        /// <summary>
        /// Returns the events since the last call, one per line, and a task that completes when more are available.
        /// </summary>
        public (IReadOnlyList<string> Lines, Task More) Read()
        {
            var lines = new List<string>();
            for (; read < all.Table.History.Count; read++)
            {
                var change = all.Table.History[read];
                if (change.Version > from && change.Plural == plural && IsSelected(change))
                    lines.Add(Line(change.Deleted ? "DELETED" : "MODIFIED", change.Object));
            }

            return (lines, all.more.Task);
        }

        public string Bookmark() =>
            Line(
                "BOOKMARK",
                new JsonObject { ["metadata"] = new JsonObject { ["resourceVersion"] = $"{all.Table.Version}" } }
            );

        bool IsSelected(Change change) =>
            (space is null || space == change.Key.Namespace)
            && (
                selector is null
                || (
                    selector.Split('=') is [var label, var value]
                    && (string?)change.Object["metadata"]!["labels"]?[label] == value
                )
            );

        static string Line(string type, JsonObject item) =>
            new JsonObject { ["type"] = type, ["object"] = item.DeepClone() }.ToJsonString();
    }

    ObjectTable Table => table;
}
