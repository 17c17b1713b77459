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

/// <summary>
/// Opens connections to the client port of a member through <c>kubectl port-forward</c>. The plugin performs the TLS
/// handshake itself, so the private key stays in memory and the member is verified against its DNS name instead of
/// localhost.
/// </summary>
sealed class MemberTunnel(Kubectl kubectl, MemberName member, ClientTls? tls) : IDisposable
{
    readonly SemaphoreSlim starting = new(1);
    ChildProcess? forwarder;
    IPEndPoint? local;

    /// <summary>Opens a tunnel to a member of the cluster.</summary>
    /// <param name="memberName">
    /// The member name. If it is <c>null</c>, the leader is selected, or any ready member if the leader is unavailable.
    /// </param>
    public static async Task<MemberTunnel> OpenAsync(Kubectl kubectl, StoreCluster cluster, string? memberName)
    {
        var name = cluster.Name();
        var chosen = (await MemberPod.ListAsync(kubectl, cluster))
            .Where(pod => memberName is null ? pod.Ready : pod.Member.ToString() == memberName)
            .MaxBy(pod => pod.Member.ToString() == cluster.Status?.Leader);
        if (chosen is not var (member, memberPod))
        {
            var missing = memberName is null ? "ready member" : $"pod for member {memberName}";
            throw new PluginException(
                $"StoreCluster {name} has no {missing}; for details, run: {kubectl.Suggest("status", name)}"
            );
        }

        // Read the client mode from the pod, because the mode in the spec may not have been rolled out yet.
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
            throw new PluginException($"cannot connect to member {member}: {error.GetBaseException().Message}");
        }
    }

    /// <summary>
    /// Starts <c>kubectl port-forward</c> if it is not running. The process exits whenever the pod resets a connection.
    /// </summary>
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
            // kubectl reports the local port only in its output: "Forwarding from 127.0.0.1:41000 -> 2379".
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
