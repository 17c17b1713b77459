using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Store.Backup.Tests;

/// <summary>
/// An HTTPS server whose certificate is signed by a private CA that is not in the system trust store.
/// </summary>
sealed class PrivateCAServer : IAsyncDisposable
{
    readonly TestCA ca = new("private");
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("private-server-");
    readonly WebApplication application;

    PrivateCAServer(RequestDelegate handler, string[] hosts)
    {
        File.WriteAllText(CAFile, ca.Pem);
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .UseKestrelHttpsConfiguration()
            .ConfigureKestrel(options =>
                options.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(ca.Sign("server", null, hosts)))
            );
        application = builder.Build();
        application.Run(handler);
    }

    public string CAFile => Path.Combine(directory.FullName, "ca.crt");

    public Uri Url => new(application.Urls.First());

    /// <summary>Starts the server.</summary>
    /// <param name="hosts">The hosts that the certificate is valid for. Defaults to the loopback names.</param>
    public static async Task<PrivateCAServer> StartAsync(RequestDelegate handler, params string[] hosts)
    {
        var server = new PrivateCAServer(handler, hosts);
        await server.application.StartAsync();
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await application.DisposeAsync();
        ca.Dispose();
        directory.Delete(recursive: true);
    }
}
