using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using Operator.Api;
using Operator.Cli.Kubernetes;
using Operator.Cli.Platform;
using Operator.Core.Model;
using Operator.Core.Tls;

namespace Operator.Cli.Tunnel;

/// <summary>Connections to one member's client port through kubectl port-forward. The plugin performs the TLS handshake
/// itself: the private key stays in memory, and the member is verified by its own DNS name, not as localhost.</summary>
sealed class MemberTunnel(Kubectl kubectl, MemberName member, ClientTls? tls) : IDisposable
{
    readonly SemaphoreSlim starting = new(1);
    ChildProcess? forwarder;
    IPEndPoint? local;

    /// <param name="wanted">Null selects the leader, or else any ready member.</param>
    public static async Task<MemberTunnel> OpenAsync(Kubectl kubectl, StoreCluster cluster, string? wanted)
    {
        var name = cluster.Name();
        var chosen = (await MemberPod.ListAsync(kubectl, cluster))
            .Where(pod => wanted is null ? pod.Ready : pod.Member.ToString() == wanted)
            .MaxBy(pod => pod.Member.ToString() == cluster.Status?.Leader);
        if (chosen is not var (member, memberPod))
        {
            var missing = wanted is null ? "ready member" : $"pod of member {wanted}";
            throw new PluginException($"StoreCluster {name} has no {missing}; see kubectl storecluster status {name}");
        }

        // The pod decides, because it may not run the spec's client mode yet.
        var usesTls = ClientModes.ServesTls(memberPod, TlsSide.Client);
        return new(kubectl, member, usesTls ? await ClientTls.LoadAsync(kubectl, cluster, member) : null);
    }

    public async Task<Stream> ConnectAsync(SslApplicationProtocol protocol, CancellationToken cancellation)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        try
        {
            await socket.ConnectAsync(await ForwardAsync(), cancellation);
            var stream = new NetworkStream(socket, ownsSocket: true);
            return tls is null ? stream : await tls.AuthenticateAsync(stream, protocol, cancellation);
        }
        catch (Exception error) when (error is SocketException or IOException or AuthenticationException)
        {
            socket.Dispose();
            throw new PluginException($"cannot connect to member {member}: {error.Message}");
        }
    }

    /// <summary>Starts kubectl port-forward when needed: it exits whenever the pod resets a connection.</summary>
    async Task<IPEndPoint> ForwardAsync()
    {
        await starting.WaitAsync(kubectl.Cancellation);
        try
        {
            if (local is not null && forwarder is { Process.HasExited: false })
                return local;
            forwarder?.Dispose();
            forwarder = kubectl.Start(["port-forward", $"pod/{member.Pod}", $":{Ports.Client}", "--address=127.0.0.1"]);
            var errors = (kubectl with { Quiet = true }).ReadErrorsAsync(forwarder.Process);
            // "Forwarding from 127.0.0.1:41000 -> 2379" is the only way to learn the port that kubectl chose.
            var line = await forwarder.Process.StandardOutput.ReadLineAsync(kubectl.Cancellation);
            if (!IPEndPoint.TryParse(line?.Split(' ').ElementAtOrDefault(2) ?? "", out local))
                throw new PluginException($"cannot forward a port to pod {member.Pod}: {line ?? await errors}");
            _ = forwarder.Process.StandardOutput.BaseStream.CopyToAsync(Stream.Null, kubectl.Cancellation);
            return local;
        }
        finally
        {
            starting.Release();
        }
    }

    public void Dispose()
    {
        forwarder?.Dispose();
        starting.Dispose();
    }
}
