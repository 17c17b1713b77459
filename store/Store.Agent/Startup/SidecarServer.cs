using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;

namespace Store.Agent.Startup;

/// <summary>Starts the HTTP server of a process that runs next to a member.</summary>
public static class SidecarServer
{
    /// <summary>What is told there is no secret, and changes nothing.</summary>
    /// <param name="answers">Adds what answers.</param>
    /// <inheritdoc cref="ListenAsync"/>
    public static Task<WebApplication> ListenPlaintextAsync(string flag, Uri url, Action<WebApplication> answers)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        // * is every address of both families, where there are both.
        builder
            .WebHost.UseKestrelCore()
            .UseUrls(url.Host is "0.0.0.0" ? $"{url.Scheme}://*:{url.Port}" : url.ToString());
        var application = builder.Build();
        answers(application);
        return ListenAsync(application, flag, url);
    }

    /// <param name="flag">What the address was given with.</param>
    /// <exception cref="BackupException">It is taken, or is none of this machine's.</exception>
    internal static async Task<WebApplication> ListenAsync(WebApplication application, string flag, Uri url)
    {
        try
        {
            await application.StartAsync();
            return application;
        }
        catch (IOException e)
        {
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"--{flag}: {url} cannot be listened on: {e.Message}",
                e
            );
        }
    }
}
