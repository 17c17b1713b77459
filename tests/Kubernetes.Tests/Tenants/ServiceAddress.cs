using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Grpc.Net.Client;
using k8s;

namespace Kubernetes.Tests;

/// <summary>Connects to Services by their DNS names, which this process cannot resolve.</summary>
static class ServiceAddress
{
    /// <summary>Returns the cluster IP for a name such as shop.shop.svc, following ExternalName Services.</summary>
    public static async Task<string> ResolveAsync(string host)
    {
        var labels = host.Split('.');
        var service = await Kubectl.ReadAsync(api => api.ReadNamespacedServiceAsync(labels[0], labels[1]));
        return service.Spec.ExternalName is { } target ? await ResolveAsync(target) : service.Spec.ClusterIP;
    }

    /// <summary>Opens an mTLS channel that sends and verifies the URL's host name. All credentials are PEM.</summary>
    public static async Task<GrpcChannel> ConnectAsync(string url, string ca, string certificate, string key)
    {
        var address = await ResolveAsync(new Uri(url).Host);
        var handler = CreateHandler(ca, certificate, key, _ => Task.FromResult(address));
        return GrpcChannel.ForAddress(url, new() { HttpHandler = handler, DisposeHttpClient = true });
    }

    /// <summary>Creates an mTLS handler that resolves the host name for each connection.</summary>
    public static SocketsHttpHandler Dial(string ca, string certificate, string key) =>
        CreateHandler(ca, certificate, key, ResolveAsync);

    static SocketsHttpHandler CreateHandler(
        string ca,
        string certificate,
        string key,
        Func<string, Task<string>> resolve
    )
    {
        var client = X509Certificate2.CreateFromPem(certificate, key);
        var trust = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
        };
        trust.CustomTrustStore.ImportFromPem(ca);
        return new SocketsHttpHandler
        {
            UseProxy = false,
            SslOptions =
            {
                CertificateChainPolicy = trust,
                LocalCertificateSelectionCallback = (_, _, _, _, _) => client,
            },
            ConnectCallback = async (context, cancellation) =>
            {
                var address = await resolve(context.DnsEndPoint.Host);
                var socket = new Socket(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
                await socket.ConnectAsync(address, context.DnsEndPoint.Port, cancellation);
                return new NetworkStream(socket, ownsSocket: true);
            },
        };
    }
}
