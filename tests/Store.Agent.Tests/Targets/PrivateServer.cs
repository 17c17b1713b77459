using System.Net;
using LocalCluster;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Store.Agent.Tests;

/// <summary>A server over TLS whose authority no machine knows.</summary>
sealed class PrivateServer : IAsyncDisposable
{
    readonly TestAuthority authority = new("private");
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("private-server-");
    readonly WebApplication application;

    PrivateServer(RequestDelegate answer, string[] hosts)
    {
        File.WriteAllText(CaFile, authority.Pem);
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder
            .WebHost.UseKestrelCore()
            .UseKestrelHttpsConfiguration()
            .ConfigureKestrel(options =>
                options.Listen(IPAddress.Loopback, 0, listen => listen.UseHttps(authority.Sign("server", null, hosts)))
            );
        application = builder.Build();
        application.Run(answer);
    }

    public string CaFile => Path.Combine(folder.FullName, "ca.crt");

    public Uri Url => new(application.Urls.First());

    /// <param name="hosts">Which its certificate is for; those of loopback when there are none.</param>
    public static async Task<PrivateServer> StartAsync(RequestDelegate answer, params string[] hosts)
    {
        var server = new PrivateServer(answer, hosts);
        await server.application.StartAsync();
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        await application.DisposeAsync();
        authority.Dispose();
        folder.Delete(recursive: true);
    }
}
