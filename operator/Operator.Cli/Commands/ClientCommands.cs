using System.Diagnostics;
using System.Net.Security;
using System.Net.Sockets;
using Operator.Api;
using Operator.Cli.Platform;
using Operator.Cli.Tunnel;
using Store.Client;

namespace Operator.Cli.Commands;

/// <summary>
/// Runs etcdctl or the store's own client against a member. The program connects to a Unix socket in a directory that
/// only the user can access, and the plugin relays the connection to the member. Credentials are never written to disk
/// or passed on a command line.
/// </summary>
static class ClientCommands
{
    public static readonly Argument<string[]> Arguments = new("ARGS")
    {
        Description = "Arguments to pass to the program. Specify them after '--'",
    };

    /// <summary>
    /// The <c>ETCDCTL_</c> environment variables that are not passed on, because the user may have set them for another
    /// cluster.
    /// </summary>
    static readonly string[] RemovedVariables =
    [
        "CACERT",
        "CERT",
        "KEY",
        "USER",
        "PASSWORD",
        "PASSWORD_FILE",
        "DISCOVERY_SRV",
        "API",
    ];

    public static Task EtcdctlAsync(Invocation run) =>
        RunAsync(run, "etcdctl", "install it from https://etcd.io/docs/latest/install/");

    public static Task StoreAsync(Invocation run) =>
        RunAsync(run, "store", "install it from the release's archive store-VERSION-linux-ARCH.tar.gz");

    /// <summary>Returns the words with which suggested commands start <c>store</c> for this cluster.</summary>
    public static string StoreLauncher(Invocation run, StoreCluster cluster) =>
        $"{run.Kubectl.Suggest("store", cluster.Name())} --";

    static async Task RunAsync(Invocation run, string program, string installHint)
    {
        var cluster = await run.GetClusterAsync();
        using var tunnel = await run.OpenTunnelAsync(cluster);
        var start = await PrepareAsync(run, cluster, program);
        var directory = Directory.CreateTempSubdirectory("storecluster-");
        try
        {
            var path = Path.Combine(directory.FullName, "etcd.sock");
            using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
            listener.Bind(new UnixDomainSocketEndPoint(path));
            listener.Listen();
            start.Environment["ETCDCTL_ENDPOINTS"] = $"unix://{path}";
            // Connect once in advance so that the startup time of the port-forward does not count against etcdctl's
            // two-second dial timeout.
            await (await tunnel.ConnectAsync(SslApplicationProtocol.Http2, run.Cancellation)).DisposeAsync();
            using var client = new ChildProcess(start, installHint);
            await await Task.WhenAny(
                client.Process.WaitForExitAsync(run.Cancellation),
                AcceptAsync(listener, tunnel, run.Cancellation)
            );
            run.ExitCode = client.Process.ExitCode;
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    static async Task<ProcessStartInfo> PrepareAsync(Invocation run, StoreCluster cluster, string program)
    {
        var arguments = run.Parsed.GetValue(Arguments) ?? [];
        // .NET replaces the bytes of an argument that are not UTF-8, so the program would use another key.
        if (arguments.Any(argument => argument.Contains('\uFFFD', StringComparison.Ordinal)))
            throw new PluginException(
                "an argument is not valid UTF-8; pass binary keys to 'etcdctl txn' on its standard input, or use a"
                    + " tenant's own credentials instead of its prefix"
            );
        var start = new ProcessStartInfo(program, arguments);
        foreach (var setting in RemovedVariables)
            start.Environment.Remove($"ETCDCTL_{setting}");
        start.Environment[ShellWords.LauncherVariable] = StoreLauncher(run, cluster);
        if (cluster.Spec.Auth?.RootSecret is { } root && !arguments.Any(argument => argument.Split('=')[0] == "--user"))
        {
            var hint =
                $"the root password is read from Secret {root.Name}; to authenticate as another user, add '--user NAME'"
                + $" after '--'";
            var secret = await run.Kubectl.GetAsync<V1Secret>(root.Name, hint);
            var password = ClientTls.Entry(secret, root.Key);
            // A NUL character would truncate the environment variable.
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
