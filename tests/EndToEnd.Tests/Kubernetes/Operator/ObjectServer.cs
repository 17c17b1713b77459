using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// Creates a dedicated bucket on the local S3 server (S3_PORT, 17480 by default), and runs a TCP proxy to it because
/// pods cannot reach the host's loopback interface.
/// </summary>
sealed class ObjectServer : IAsyncDisposable
{
    static readonly string Port = Environment.GetEnvironmentVariable("S3_PORT") ?? "17480";

    readonly TcpListener listener;
    readonly Task accepting;

    ObjectServer(IPAddress address)
    {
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

    /// <summary>Creates the bucket and starts the proxy. Skips the test if no S3 server is running.</summary>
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
        var server = new ObjectServer(((IPEndPoint)probe.Client.LocalEndPoint!).Address);
        var createBucket = await Shell.RunAsync(
            "curl",
            [
                "-sS",
                "--fail",
                "--aws-sigv4",
                "aws:amz:us-east-1:s3",
                "--user",
                "test:testsecret",
                "-H",
                "x-amz-content-sha256: UNSIGNED-PAYLOAD",
                "-X",
                "PUT",
                $"http://127.0.0.1:{Port}/{server.Bucket}",
            ],
            null,
            TimeSpan.FromSeconds(30),
            cancellationToken: TestContext.Current.CancellationToken
        );
        if (createBucket.ExitCode != 0)
            await server.DisposeAsync();
        Assert.SkipUnless(
            createBucket.ExitCode == 0,
            $"requires an S3 server on loopback port {Port} with the access key test and the secret key testsecret:"
                + $" {createBucket.Error}"
        );
        return server;
    }

    public async ValueTask DisposeAsync()
    {
        listener.Stop();
        await accepting;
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

    static async Task ForwardAsync(TcpClient downstream)
    {
        try
        {
            using (downstream)
            using (var upstream = new TcpClient())
            {
                await upstream.ConnectAsync(
                    IPAddress.Loopback,
                    int.Parse(Port, System.Globalization.CultureInfo.InvariantCulture)
                );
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
