using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Grpc.Net.Client;

namespace Kubernetes.Tests;

/// <summary>Connects to Services by their DNS names, which this process cannot resolve.</summary>
static class ServiceAddress
{
    /// <summary>Returns the cluster IP for a name such as shop.shop.svc, following ExternalName Services.</summary>
    public static async Task<string> ResolveAsync(string host)
    {
        var labels = host.Split('.');
        var spec = (await Kubectl.GetAsync("service", labels[0], "-n", labels[1])).GetProperty("spec");
        return spec.TryGetProperty("externalName", out var target)
            ? await ResolveAsync(target.GetString()!)
            : spec.GetProperty("clusterIP").GetString()!;
    }

    /// <summary>Opens an mTLS channel that sends and verifies the URL's host name. All credentials are PEM.</summary>
    public static async Task<GrpcChannel> ConnectAsync(string url, string ca, string certificate, string key)
    {
        var address = await ResolveAsync(new Uri(url).Host);
        var client = X509Certificate2.CreateFromPem(certificate, key);
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPem(ca);
        var handler = new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions =
            {
                CertificateChainPolicy = trust,
                LocalCertificateSelectionCallback = (_, _, _, _, _) => client,
            },
            ConnectCallback = async (context, cancellation) =>
            {
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await socket.ConnectAsync(address, context.DnsEndPoint.Port, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
        return GrpcChannel.ForAddress(url, new() { HttpHandler = handler, DisposeHttpClient = true });
    }
}
