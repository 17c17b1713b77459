using System.Diagnostics;
using System.Net.Security;
using Operator.Api;
using Operator.Cli.Platform;
using Operator.Cli.Tunnel;

namespace Operator.Cli.Commands;

static class ConsoleCommand
{
    public static async Task RunAsync(Invocation run)
    {
        var cluster = await run.GetClusterAsync();
        using var tunnel = await run.OpenTunnelAsync(cluster);
        await (await tunnel.ConnectAsync(SslApplicationProtocol.Http11, run.Cancellation)).DisposeAsync();
        using var proxy = new ConsoleProxy(
            token => tunnel.ConnectAsync(SslApplicationProtocol.Http11, token),
            await FindRootPasswordAsync(run, cluster)
        );
        Terminal.Print(proxy.Link);
        Terminal.Note("The link can be opened only once. Press Ctrl-C to close the console.");
        // Without a desktop, xdg-open would open the single-use link in a text browser.
        var hasDesktop = OperatingSystem.IsMacOS() || Environment.GetEnvironmentVariable("DISPLAY") is not null;
        var directory = Directory.CreateTempSubdirectory("storecluster-console-");
        try
        {
            if (hasDesktop && ChildProcess.Find(OperatingSystem.IsMacOS() ? "open" : "xdg-open") is { } opener)
                Process.Start(opener, [WriteRedirect(directory, proxy.Link)]).Dispose();
            await proxy.ServeAsync(run.Cancellation);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    /// <summary>Keeps the link out of the browser's command line, which other local users can read.</summary>
    static string WriteRedirect(DirectoryInfo directory, string link)
    {
        var page = Path.Combine(directory.FullName, "console.html");
        File.WriteAllText(page, $"<!doctype html><meta http-equiv=\"refresh\" content=\"0;url={link}\">\n");
        return page;
    }

    /// <summary>Returns <c>null</c> if the user may not read the password. The page then prompts for one.</summary>
    static async Task<string?> FindRootPasswordAsync(Invocation run, StoreCluster cluster) =>
        cluster.Spec.Auth?.RootSecret is { } root
        && (await run.Kubectl.FindAsync<V1Secret>(root.Name)).Found is { } secret
            ? ClientTls.Entry(secret, root.Key)
            : null;
}
