using System.Net.Security;
using Operator.Api;
using Operator.Cli.Platform;
using Operator.Cli.Tunnel;
using Store.Protocol.LocalConsole;
using Store.WebConsole;

namespace Operator.Cli.Commands;

static class ConsoleCommand
{
    public static async Task RunAsync(Invocation run)
    {
        var cluster = await run.GetClusterAsync();
        using var tunnel = await run.OpenTunnelAsync(cluster);
        await (await tunnel.ConnectAsync(SslApplicationProtocol.Http11, run.Cancellation)).DisposeAsync();
        var rootPassword = await FindRootPasswordAsync(run, cluster);
        using var member = new GatewayForwarder(
            token => tunnel.ConnectAsync(SslApplicationProtocol.Http11, token),
            rootPassword
        );
        var info = new ProxyInfo
        {
            User = rootPassword is null ? "" : "root",
            Target = new() { Program = ClientCommands.StoreLauncher(run, cluster) },
        };
        var options = new ConsoleOptions("kubectl storecluster console", info, member);
        await using var listener = await ConsoleListener.StartAsync(options, run.Cancellation);
        Terminal.Print(listener.Link.AbsoluteUri);
        Terminal.Note("The link can be opened only once. Press Ctrl-C to close the console.");
        using var browser = new BrowserLauncher();
        browser.TryOpen(listener.Link.AbsoluteUri);
        await Task.Delay(Timeout.InfiniteTimeSpan, run.Cancellation);
    }

    /// <summary>Returns <c>null</c> if the user may not read the password. The page then prompts for one.</summary>
    static async Task<string?> FindRootPasswordAsync(Invocation run, StoreCluster cluster) =>
        cluster.Spec.Auth?.RootSecret is { } root
        && (await run.Kubectl.FindAsync<V1Secret>(root.Name)).Found is { } secret
            ? ClientTls.Entry(secret, root.Key)
            : null;
}
