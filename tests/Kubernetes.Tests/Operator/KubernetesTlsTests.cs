using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Switches a plaintext cluster on real pods to mTLS and then rotates its CAs, while clients write. Like etcd's Go
/// client, each client reads its certificate files only once.
/// </summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesOperator)]
public sealed class KubernetesTlsTests(ITestOutputHelper output)
{
    const string Name = "encrypted";
    const string Selector = $"storecluster.io/cluster={Name}";

    /// <summary>
    /// The longest acceptable write pause. A client recovers quickly when its member restarts. A much longer pause
    /// indicates that the client can no longer connect.
    /// </summary>
    static readonly TimeSpan MaxStall = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task TLS_is_enabled_and_the_CAs_are_rotated_while_clients_keep_writing()
    {
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{Name}}, namespace: default}
            spec:
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete} }
              update: {minReadySeconds: 0}
              tls: {client: {mode: Plaintext} }
            """
        );
        try
        {
            await StoreClusterFixture.UntilAsync("three ready members", StoreClusterFixture.Ready, Name);
            await EnableTlsAsync();
            await RotateAsync();
        }
        finally
        {
            await Kubectl.RunAsync("delete", "storecluster", Name, "--timeout=60s");
        }
    }

    async Task EnableTlsAsync()
    {
        var plaintext = await KubernetesDemo.ClientEndpointAsync(Name);
        Assert.Null(plaintext.Credentials);
        await ChangeModeAsync("Permissive", plaintext);
        var secure = await KubernetesDemo.ClientEndpointAsync(Name);
        Assert.NotNull(secure.Credentials);
        await ChangeModeAsync("Mutual", secure);
        Assert.NotEqual(0, (await plaintext.EtcdctlAsync(["get", "key", "--command-timeout=1s"])).ExitCode);
    }

    async Task ChangeModeAsync(string mode, ClientEndpoint endpoint)
    {
        await using var client = await ConnectAsync(endpoint);
        await client.WaitForNextWriteAsync();
        var before = await PodsAsync();
        await StoreClusterFixture.PatchAsync($$"""{"tls": {"client": {"mode": "{{mode}}"} } }""", Name);
        await Kubectl.UntilAsync(
            async () =>
                await PodsAsync() is { Length: 3 } pods && !pods.Intersect(before).Any()
                    ? null
                    : $"not all members have restarted in mode {mode}",
            TimeSpan.FromMinutes(3)
        );
        await StoreClusterFixture.UntilAsync($"three ready members in mode {mode}", StoreClusterFixture.Ready, Name);
        await client.WaitForNextWriteAsync();
        var stall = client.TakeLongestStall();
        output.WriteLine($"{mode}: {client.Acknowledged} writes, longest pause {stall.TotalMilliseconds:0} ms");
        Assert.True(stall < MaxStall, $"writes stalled for {stall}: {client.LastFailure}");
    }

    /// <summary>
    /// Rotates the CAs and kills the operator during the rotation. No write may fail and no container may restart.
    /// </summary>
    async Task RotateAsync()
    {
        var (pods, before) = (await PodsAsync(), await CertificatesAsync());
        string oldCA;
        var oldCertificate = await ClientCertificateAsync();
        await using (var old = await ConnectAsync(await KubernetesDemo.ClientEndpointAsync(Name)))
        {
            await StoreClusterFixture.PatchAsync($$"""{"tls": {"rotateCABefore": "{{DateTime.UtcNow:s}}Z"} }""", Name);
            await StoreClusterFixture.UntilAsync(
                "the CA rotation to start",
                status => Rotation(status, "client") is not null,
                Name
            );
            await StoreClusterFixture.KillOperatorAsync();
            var waiting = await StoreClusterFixture.UntilAsync(
                "the CA rotation to wait for clients",
                status =>
                    StoreClusterFixture.Reason(status, "CertificatesReady") == "CARotationPending"
                    && Rotation(status, "peer") is null,
                Name
            );
            oldCA = Rotation(waiting, "client")!.Value.GetProperty("replaces").GetString()!;
            await Kubectl.UntilAsync(
                async () =>
                    await ClientCertificateAsync() == oldCertificate ? "the client Secret was not reissued" : null,
                TimeSpan.FromMinutes(1)
            );
            await old.WaitForNextWriteAsync();
            await RequireNoFailureAsync(old);
        }

        await using var restarted = await ConnectAsync(await KubernetesDemo.ClientEndpointAsync(Name));
        await Kubectl.RunAsync("annotate", "storecluster", Name, $"storecluster.io/confirm-ca-rotation={oldCA}");
        await StoreClusterFixture.UntilAsync(
            "the CA rotation to finish",
            status => StoreClusterFixture.Ready(status) && Rotation(status, "client") is null,
            Name
        );
        await restarted.WaitForNextWriteAsync();
        await RequireNoFailureAsync(restarted);
        Assert.Empty((await CertificatesAsync()).Intersect(before));
        Assert.Equal(pods, await PodsAsync());
    }

    /// <summary>
    /// Starts a client whose connections last one second, so that it keeps performing TLS handshakes.
    /// </summary>
    static async Task<WritingClient> ConnectAsync(ClientEndpoint endpoint)
    {
        // Delete the keys of the previous client, because every client writes the same keys.
        (await endpoint.EtcdctlAsync(["del", "w/", "--prefix"])).Succeeded();
        return new(
            endpoint.Url,
            () =>
            {
                var handler = endpoint.Dial();
                handler.PooledConnectionLifetime = TimeSpan.FromSeconds(1);
                return handler;
            },
            writeTimeout: TimeSpan.FromSeconds(5)
        );
    }

    static Task RequireNoFailureAsync(WritingClient client)
    {
        Assert.True(client.Failures == 0, $"{client.Failures} writes failed; the last error was {client.LastFailure}");
        return client.AssertNoWritesLostAsync();
    }

    /// <summary>Returns the UID and restart count of each pod.</summary>
    static Task<string[]> PodsAsync() =>
        GetFieldsAsync("pods", "{.metadata.uid} {.status.containerStatuses[*].restartCount}");

    static Task<string[]> CertificatesAsync() => GetFieldsAsync("secrets", @"{.data.ca\.crt}{.data.tls\.crt}");

    static Task<string> ClientCertificateAsync() =>
        Kubectl.RunAsync("get", "secret", $"{Name}-client-tls", "-o", @"jsonpath={.data.tls\.crt}");

    static async Task<string[]> GetFieldsAsync(string kind, string fields) =>
        (
            await Kubectl.RunAsync(
                "get",
                kind,
                "-l",
                Selector,
                "-o",
                $$"""jsonpath={range .items[*]}{{fields}}{"\n"}{end}"""
            )
        ).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    static JsonElement? Rotation(JsonElement status, string side) =>
        status.TryGetProperty("tls", out var tls) && tls.TryGetProperty($"{side}CARotation", out var rotation)
            ? rotation
            : null;
}
