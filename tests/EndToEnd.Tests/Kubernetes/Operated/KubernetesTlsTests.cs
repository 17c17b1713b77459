using System.Text.Json;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>A plaintext cluster on real pods is switched to mTLS, and then its CAs are rotated, while clients write.
/// Like etcd's Go client, each of them reads its files once.</summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesTlsTests(KubernetesDemo demo, ITestOutputHelper output)
{
    const string Name = "encrypted";
    const string Selector = $"storecluster.io/cluster={Name}";

    /// <summary>A client retries when its member restarts. One that is cut off stays so for much longer.</summary>
    static readonly TimeSpan LongestStall = TimeSpan.FromSeconds(10);

    [Fact]
    public async Task TLS_is_turned_on_and_the_CAs_are_rotated_while_clients_keep_writing()
    {
        demo.RequireKubernetes();
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{Name}}, namespace: default}
            spec:
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete} }
              update: {soakSeconds: 0}
              tls: {client: {mode: Plaintext} }
            """
        );
        try
        {
            await OperatedCluster.UntilAsync("three ready members", OperatedCluster.Ready, Name);
            await TurnTlsOnAsync();
            await RotateAsync();
        }
        finally
        {
            await Kubectl.RunAsync("delete", "storecluster", Name, "--timeout=60s");
        }
    }

    async Task TurnTlsOnAsync()
    {
        var plaintext = await demo.ClientEndpointAsync(Name);
        Assert.Null(plaintext.Credentials);
        await ChangeModeAsync("Permissive", plaintext);
        var secure = await demo.ClientEndpointAsync(Name);
        Assert.NotNull(secure.Credentials);
        await ChangeModeAsync("Mutual", secure);
        Assert.NotEqual(0, (await plaintext.EtcdctlAsync(["get", "key", "--command-timeout=1s"])).ExitCode);
    }

    async Task ChangeModeAsync(string mode, ClientEndpoint endpoint)
    {
        await using var client = await ConnectAsync(endpoint);
        await client.AnsweredAsync();
        var before = await PodsAsync();
        await OperatedCluster.PatchAsync($$"""{"tls": {"client": {"mode": "{{mode}}"} } }""", Name);
        await Kubectl.UntilAsync(
            async () =>
                await PodsAsync() is { Length: 3 } pods && !pods.Intersect(before).Any()
                    ? null
                    : $"not all members run in {mode}",
            TimeSpan.FromMinutes(3)
        );
        await OperatedCluster.UntilAsync($"three ready members in {mode}", OperatedCluster.Ready, Name);
        await client.AnsweredAsync();
        var stall = client.TakeLongestStall();
        output.WriteLine($"{mode}: {client.Acknowledged} writes, longest pause {stall.TotalMilliseconds:0} ms");
        Assert.True(stall < LongestStall, $"no write for {stall}: {client.LastFailure}");
    }

    /// <summary>No write may fail, and no container may restart, although the operator is killed.</summary>
    async Task RotateAsync()
    {
        var (pods, before) = (await PodsAsync(), await CertificatesAsync());
        string oldCA;
        var oldCertificate = await ClientCertificateAsync();
        await using (var old = await ConnectAsync(await demo.ClientEndpointAsync(Name)))
        {
            await OperatedCluster.PatchAsync($$"""{"tls": {"rotateCABefore": "{{DateTime.UtcNow:s}}Z"} }""", Name);
            await OperatedCluster.UntilAsync("a rotation", status => Rotation(status, "client") is not null, Name);
            await OperatedCluster.KillOperatorAsync();
            var waiting = await OperatedCluster.UntilAsync(
                "a rotation that waits for clients",
                status =>
                    OperatedCluster.Reason(status, "CertificatesReady") == "CARotationPending"
                    && Rotation(status, "peer") is null,
                Name
            );
            oldCA = Rotation(waiting, "client")!.Value.GetProperty("replaces").GetString()!;
            await Kubectl.UntilAsync(
                async () =>
                    await ClientCertificateAsync() == oldCertificate ? "the client Secret is not reissued" : null,
                TimeSpan.FromMinutes(1)
            );
            await old.AnsweredAsync();
            await RequireNoFailureAsync(old);
        }

        await using var restarted = await ConnectAsync(await demo.ClientEndpointAsync(Name));
        await Kubectl.RunAsync("annotate", "storecluster", Name, $"storecluster.io/confirm-ca-rotation={oldCA}");
        await OperatedCluster.UntilAsync(
            "the end of the rotation",
            status => OperatedCluster.Ready(status) && Rotation(status, "client") is null,
            Name
        );
        await restarted.AnsweredAsync();
        await RequireNoFailureAsync(restarted);
        Assert.Empty((await CertificatesAsync()).Intersect(before));
        Assert.Equal(pods, await PodsAsync());
    }

    /// <summary>Its connections last one second, so that it keeps shaking hands.</summary>
    static async Task<WritingClient> ConnectAsync(ClientEndpoint endpoint)
    {
        // Every client writes the same keys.
        (await endpoint.EtcdctlAsync(["del", "w/", "--prefix"])).Succeeded();
        return new(
            endpoint.Url,
            () =>
            {
                var handler = endpoint.Dial();
                handler.PooledConnectionLifetime = TimeSpan.FromSeconds(1);
                return handler;
            },
            patience: TimeSpan.FromSeconds(5)
        );
    }

    static Task RequireNoFailureAsync(WritingClient client)
    {
        Assert.True(client.Failures == 0, $"{client.Failures} writes failed, the last with {client.LastFailure}");
        return client.RequireAllAsync();
    }

    /// <summary>Each pod's UID and restart count.</summary>
    static Task<string[]> PodsAsync() =>
        EachAsync("pods", "{.metadata.uid} {.status.containerStatuses[*].restartCount}");

    static Task<string[]> CertificatesAsync() => EachAsync("secrets", @"{.data.ca\.crt}{.data.tls\.crt}");

    static Task<string> ClientCertificateAsync() =>
        Kubectl.RunAsync("get", "secret", $"{Name}-client-tls", "-o", @"jsonpath={.data.tls\.crt}");

    static async Task<string[]> EachAsync(string kind, string fields) =>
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
