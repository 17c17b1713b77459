using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Xml.Linq;

namespace Kubernetes.Tests;

/// <summary>
/// Creates a dedicated bucket on the local S3 server, and runs a TCP proxy to it because pods cannot reach the host's
/// loopback interface.
/// </summary>
sealed class ObjectServer : IAsyncDisposable
{
    readonly Uri server;
    readonly TcpListener listener;
    readonly Task accepting;

    ObjectServer(Uri server, IPAddress address)
    {
        this.server = server;
        listener = new(address, 0);
        listener.Start();
        accepting = AcceptAsync();
    }

    public string Bucket { get; } = $"kubernetes-{Guid.NewGuid():N}";

    /// <summary>The S3 endpoint that pods can reach.</summary>
    public string Endpoint => $"http://{listener.LocalEndpoint}";

    /// <summary>Returns a backup target in YAML that uses the credentials in the given Secret.</summary>
    public string Target(string secret, string prefix = "shop") =>
        $$"""{s3: {bucket: {{Bucket}}, prefix: {{prefix}}, endpoint: "{{Endpoint}}", pathStyle: true,"""
        + $$""" credentialsSecretRef: {name: {{secret}} } } }""";

    /// <summary>Creates a Secret with S3 credentials and a random encryption key.</summary>
    public static Task CreateSecretAsync(string name, string secretAccessKey) =>
        Kubectl.RunAsync(
            "create",
            "secret",
            "generic",
            name,
            "--from-literal=access-key-id=test",
            $"--from-literal=secret-access-key={secretAccessKey}",
            $"--from-literal=key={Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32))}"
        );

    /// <summary>Creates the bucket and starts the proxy.</summary>
    public static async Task<ObjectServer> StartAsync()
    {
        var node = (await Kubectl.GetAsync("nodes"))
            .GetProperty("items")[0]
            .GetProperty("status")
            .GetProperty("addresses")
            .EnumerateArray()
            .First(address => address.GetProperty("type").GetString() == "InternalIP")
            .GetProperty("address")
            .GetString()!;
        using var probe = new UdpClient(node, 9);
        var url = await LocalS3.UrlAsync();
        var objects = new ObjectServer(url, ((IPEndPoint)probe.Client.LocalEndPoint!).Address);
        objects.Send("PUT", "");
        return objects;
    }

    public void EnableVersioning() =>
        Send(
            "PUT",
            "?versioning=",
            "--data-binary",
            "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>"
        );

    /// <summary>Deletes the objects under a prefix, which must be fewer than one page of a listing.</summary>
    public void DeleteAll(string prefix)
    {
        var listing = XDocument.Parse(Send("GET", $"?prefix={prefix}"));
        foreach (var key in listing.Descendants().Where(element => element.Name.LocalName == "Key"))
            Send("DELETE", $"/{key.Value}");
    }

    public async ValueTask DisposeAsync()
    {
        listener.Stop();
        await accepting;
    }

    string Send(string method, string path, params string[] options)
    {
        string[] signature = ["--aws-sigv4", "aws:amz:us-east-1:s3", "--user", "test:testsecret"];
        string[] request = ["-H", "x-amz-content-sha256: UNSIGNED-PAYLOAD", "-X", method, $"{server}{Bucket}{path}"];
        return Shell.Run("curl", ["-sS", "--fail", .. signature, .. options, .. request]).Succeeded().Output;
    }

    async Task AcceptAsync()
    {
        try
        {
            while (true)
                _ = ForwardAsync(await listener.AcceptTcpClientAsync());
        }
        catch (Exception e) when (e is SocketException or ObjectDisposedException or InvalidOperationException)
        {
            // The listener was stopped.
        }
    }

    async Task ForwardAsync(TcpClient downstream)
    {
        try
        {
            using (downstream)
            using (var upstream = new TcpClient())
            {
                await upstream.ConnectAsync(IPAddress.Loopback, server.Port);
                await Task.WhenAny(
                    downstream.GetStream().CopyToAsync(upstream.GetStream()),
                    upstream.GetStream().CopyToAsync(downstream.GetStream())
                );
            }
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            // One side closed its connection, so the proxy closes the other connection too.
        }
    }
}
