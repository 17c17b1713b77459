using System.CommandLine;
using System.Security.Cryptography.X509Certificates;
using Grpc.Core;
using Store.Cli.Connections;
using Store.Cli.Invocations;
using Store.Cli.Options;
using Store.Cli.Suggestions;
using Store.Client;
using Store.Kubernetes.Api;
using Store.Kubernetes.Undo;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.LocalConsole;
using Store.WebConsole;

namespace Store.Cli.LocalConsole;

/// <summary>Implements <c>store console</c>.</summary>
public static class ConsoleCommand
{
    const string Description = """
        Open the web console with your credentials.

        The command serves the console on 127.0.0.1 and prints a link that works once. It forwards requests to a member
        with your client certificate or password, and restores Kubernetes objects with your kubeconfig. If that member
        fails or loses its leader, the command continues with another of its endpoints.
        On a kubeadm control plane node, run it with sudo and without flags.
        """;

    static readonly Option<ushort> Port = new("--port")
    {
        HelpName = "PORT",
        Description = "Local port to listen on (default: a free port).",
    };

    static readonly Option<bool> NoBrowser = new("--no-browser") { Description = "Only print the link." };

    public static Command Create()
    {
        var command = new Command("console", Description) { Port, NoBrowser, Vocabulary.Tenant };
        command.WithOptions([.. ConnectionOptions.All, .. KubeconfigOptions.All, .. ShadowLink.Options]);
        command.SetAction(parsed => ClientCommand.RunAsync(parsed, connection => RunAsync(parsed, connection)));
        return command;
    }

    static async Task<int> RunAsync(ParseResult parsed, MemberConnection connection)
    {
        var member = connection.Member;
        var info = new ProxyInfo
        {
            User = await UserAsync(connection),
            Endpoint = member.Options.Endpoint.OriginalString,
            Target = new()
            {
                Program = connection.Commands.Program,
                Connection = connection.Commands.Connection,
                Keyspace = connection.Commands.Keyspace,
                Kubernetes = connection.Commands.Kubernetes,
            },
        };
        using var api = OpenApiServer(parsed, info);
        using var browser = new BrowserLauncher();
        using var failover = new EndpointFailover(
            connection,
            parsed,
            await ConnectionOptions.StoreEndpointsAsync(parsed)
        );
        var options = new ConsoleOptions("store console", info, new MemberForwarder(connection, failover))
        {
            Port = parsed.GetValue(Port),
            ObjectUndo = new ObjectUndoRoutes(
                connection,
                api is null ? null : new ObjectUndo(connection, connection.Commands, api)
            ),
        };
        await using var listener = await ConsoleListener.StartAsync(options, CancellationToken.None);
        await parsed.InvocationConfiguration.Output.WriteLineAsync(listener.Link.AbsoluteUri);
        await parsed.InvocationConfiguration.Error.WriteLineAsync(Instructions(listener.Link, info));
        if (!parsed.GetValue(NoBrowser))
            browser.TryOpen(listener.Link.AbsoluteUri);
        await listener.WaitForShutdownAsync();
        return 0;
    }

    /// <summary>
    /// Returns the user that the credentials identify, or an empty string if the page must decide whether to show a
    /// login. Also fails early if the endpoint is not a StoreCluster member.
    /// </summary>
    static async Task<string> UserAsync(MemberConnection connection)
    {
        var member = connection.Member;
        var user = member.Options.User ?? CommonName(member.Options.CertFile);
        try
        {
            await member.CallAsync(
                (channel, call) =>
                    new Protocol.History.HistoryService.HistoryServiceClient(channel).HealthAsync(
                        new(),
                        call.WithHeaders(connection.WithTenant(call.Headers!))
                    ),
                CancellationToken.None
            );
            return await IsAuthEnabledAsync(member) ? user : "";
        }
        catch (ClientException e)
            when (member.Options.User is null
                && connection.Tenant is null
                && e.Code is StatusCode.InvalidArgument or StatusCode.PermissionDenied
            )
        {
            return "";
        }
    }

    /// <summary>Only root may query the status while authentication is enabled, so a denial means that it is.</summary>
    static async Task<bool> IsAuthEnabledAsync(MemberClient member)
    {
        try
        {
            var status = await member.CallAsync(
                (channel, call) => new Auth.AuthClient(channel).AuthStatusAsync(new(), call),
                CancellationToken.None
            );
            return status.Enabled;
        }
        catch (ClientException e)
        {
            // Without a leader the status is unknown, and the console must still open to show that.
            return e.Code == StatusCode.PermissionDenied;
        }
    }

    static string CommonName(string? certFile)
    {
        if (certFile is null)
            return "";
        using var certificate = X509Certificate2.CreateFromPem(File.ReadAllText(certFile));
        return certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false);
    }

    /// <summary>Loads the kubeconfig. The console also works without one, unless the user has specified it.</summary>
    static ApiServer? OpenApiServer(ParseResult parsed, ProxyInfo info)
    {
        try
        {
            var api = KubeconfigOptions.Open(parsed);
            info.Kubernetes = new() { Server = api.Name };
            return api;
        }
        catch (ConfigurationException e) when (KubeconfigOptions.All.All(option => parsed.GetResult(option) is null))
        {
            info.KubernetesProblem = e.Message;
            return null;
        }
    }

    static string Instructions(Uri link, ProxyInfo info) =>
        $"""
            The link can be opened only once. Press Ctrl-C to close the console.
            Kubernetes objects {RestoreAbility(info)}.
            If your browser runs on another computer, first run this command there:
              ssh -N -L {link.Port}:127.0.0.1:{link.Port} {SshDestination()}
            """;

    static string RestoreAbility(ProxyInfo info) =>
        info.Kubernetes is { } api
            ? $"are restored through {api.Server}"
            : $"cannot be restored: {info.KubernetesProblem}";

    /// <summary>SSH_CONNECTION contains the address that the user has connected to, but sudo removes it.</summary>
    static string SshDestination()
    {
        var user = Environment.GetEnvironmentVariable("SUDO_USER") ?? Environment.UserName;
        var connection = Environment.GetEnvironmentVariable("SSH_CONNECTION")?.Split(' ');
        return $"{user}@{(connection is [_, _, var address, _] ? address : System.Net.Dns.GetHostName())}";
    }
}
