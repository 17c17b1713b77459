using System.Diagnostics;
using System.Net.Security;
using System.Net.Sockets;
using Operator.Api;
using Operator.Cli.Platform;
using Operator.Cli.Tunnel;

namespace Operator.Cli.Commands;

/// <summary>etcdctl connects to a Unix socket in a directory that only the user can enter, and the plugin relays that
/// to the member. No credential is written to disk or appears in a command line.</summary>
static class EtcdctlCommand
{
    public static readonly Argument<string[]> Arguments = new("ARGS")
    {
        Description = "Arguments of etcdctl, after --",
    };

    /// <summary>Settings that the user may have for another etcd.</summary>
    static readonly string[] Overridden = ["CACERT", "CERT", "KEY", "USER", "PASSWORD", "DISCOVERY_SRV", "API"];

    public static async Task RunAsync(Invocation run)
    {
        var cluster = await run.ClusterAsync();
        using var tunnel = await run.OpenTunnelAsync(cluster);
        var start = await PrepareAsync(run, cluster);
        var directory = Directory.CreateTempSubdirectory("storecluster-");
        try
        {
            var path = Path.Combine(directory.FullName, "etcd.sock");
            using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            listener.Bind(new UnixDomainSocketEndPoint(path));
            listener.Listen();
            start.Environment["ETCDCTL_ENDPOINTS"] = $"unix://{path}";
            // Connecting first keeps the start of the port-forward out of etcdctl's dial timeout of two seconds.
            await (await tunnel.ConnectAsync(SslApplicationProtocol.Http2, run.Cancellation)).DisposeAsync();
            using var etcdctl = new ChildProcess(start, "install it from https://etcd.io/docs/latest/install/");
            await await Task.WhenAny(
                etcdctl.Process.WaitForExitAsync(run.Cancellation),
                AcceptAsync(listener, tunnel, run.Cancellation)
            );
            run.ExitCode = etcdctl.Process.ExitCode;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    static async Task<ProcessStartInfo> PrepareAsync(Invocation run, StoreCluster cluster)
    {
        var arguments = run.Parsed.GetValue(Arguments) ?? [];
        var start = new ProcessStartInfo("etcdctl", arguments);
        foreach (var setting in Overridden)
            start.Environment.Remove($"ETCDCTL_{setting}");
        if (cluster.Spec.Auth?.RootSecret is { } root && !arguments.Any(argument => argument.Split('=')[0] == "--user"))
        {
            var hint = $"root's password is in Secret {root.Name}; to be another user, add --user NAME after --";
            var secret = await run.Kubectl.GetAsync<V1Secret>(root.Name, hint);
            var password = ClientTls.Entry(secret, root.Key);
            // A NUL would end the variable early.
            start.Environment["ETCDCTL_USER"] = password.Any(char.IsControl)
                ? throw new PluginException($"the password in Secret {root.Name} contains a control character")
                : $"root:{password}";
        }

        return start;
    }

    static async Task AcceptAsync(Socket listener, MemberTunnel tunnel, CancellationToken cancellation)
    {
        while (true)
        {
            var client = new NetworkStream(await listener.AcceptAsync(cancellation), ownsSocket: true);
            _ = RelayAsync(client, await tunnel.ConnectAsync(SslApplicationProtocol.Http2, cancellation));
        }
    }

    static async Task RelayAsync(Stream client, Stream member)
    {
        await using (client)
        await using (member)
            await Task.WhenAny(client.CopyToAsync(member), member.CopyToAsync(client));
    }
}
