using System.Diagnostics;
using System.Net.Security;
using Operator.Cli.Platform;
using Operator.Cli.Tunnel;

namespace Operator.Cli.Commands;

static class ConsoleCommand
{
    public static async Task RunAsync(Invocation run)
    {
        using var tunnel = await run.OpenTunnelAsync(await run.GetClusterAsync());
        await (await tunnel.ConnectAsync(SslApplicationProtocol.Http11, run.Cancellation)).DisposeAsync();
        using var proxy = new ConsoleProxy(token => tunnel.ConnectAsync(SslApplicationProtocol.Http11, token));
        Terminal.Print(proxy.Link);
        Terminal.Note("The link can be opened only once. Press Ctrl-C to close the console.");
        // Without a desktop, xdg-open would open the single-use link in a text browser.
        var hasDesktop = OperatingSystem.IsMacOS() || Environment.GetEnvironmentVariable("DISPLAY") is not null;
        if (hasDesktop && ChildProcess.Find(OperatingSystem.IsMacOS() ? "open" : "xdg-open") is { } opener)
            Process.Start(opener, [proxy.Link]).Dispose();
        await proxy.ServeAsync(run.Cancellation);
    }
}
