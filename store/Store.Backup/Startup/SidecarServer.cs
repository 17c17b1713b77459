using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Store.Backup.Startup;

/// <summary>Starts the HTTP server of a sidecar process that runs alongside a member.</summary>
static class SidecarServer
{
    /// <summary>Starts a plaintext server for read-only endpoints that expose no secrets.</summary>
    /// <param name="configure">Adds the request handlers.</param>
    /// <inheritdoc cref="ListenAsync"/>
    public static Task<WebApplication> ListenPlaintextAsync(string flag, Uri url, Action<WebApplication> configure)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        // The * host binds all IPv4 and IPv6 addresses, if both are available.
        builder
            .WebHost.UseKestrelCore()
            .UseUrls(url.Host is "0.0.0.0" ? $"{url.Scheme}://*:{url.Port}" : url.ToString());
        var application = builder.Build();
        configure(application);
        return ListenAsync(application, flag, url);
    }

    /// <summary>Starts the server.</summary>
    /// <param name="flag">The name of the flag that specified the address.</param>
    /// <exception cref="BackupException">The address is in use or does not belong to this host.</exception>
    public static async Task<WebApplication> ListenAsync(WebApplication application, string flag, Uri url)
    {
        try
        {
            await application.StartAsync();
            return application;
        }
        catch (IOException e)
        {
            throw new BackupException(BackupFailure.Misconfigured, $"--{flag}: cannot listen on {url}: {e.Message}", e);
        }
    }
}
