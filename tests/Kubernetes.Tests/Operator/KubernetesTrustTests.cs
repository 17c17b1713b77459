using System.Text.Json;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Replaces the CA of user-provided certificates on real pods, while clients write. The Secrets are renewed one by one,
/// and each contains only its own CA, as they do after cert-manager has given its CA a new key. A storage limit
/// gives the backup agents their own pods, which must follow the rotation too.
/// </summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesOperator)]
public sealed class KubernetesTrustTests(ITestOutputHelper output)
{
    const string Name = "rekeyed",
        ServerName = $"{Name}.default.svc";

    static readonly CompanyCertificates Certificates = new(Name);

    [Fact]
    public async Task The_CA_gets_a_new_key_and_a_member_restarts_while_clients_keep_writing()
    {
        await using var bucket = await ObjectServer.StartAsync();
        await ObjectServer.CreateSecretAsync(Name, "testsecret");
        using var first = new TestCA("first root");
        using var next = new TestCA("next root");
        await Certificates.ProvideAsync(Certificates.Peers, first);
        await Certificates.ProvideAsync(Certificates.Members, first);
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{Name}}, namespace: default}
            spec:
              storage: {size: 1Gi, retentionPolicy: {whenDeleted: Delete} }
              tls: {{Certificates.Spec}}
              backup:
                target: {{bucket.Target(Name)}}
                unencrypted: true
                resources: {limits: {ephemeral-storage: 1Gi} }
            """
        );
        try
        {
            await UntilValidAsync(_ => true);
            await RetireAsync(first, next, oldKey: await AnnounceAsync(first, next));
            Assert.NotNull(await Kubectl.FindPodAsync($"{Name}-1-backup-0"));
            await BackedUpKeys.UntilCoveredAsync("backup", Name, "default");
        }
        finally
        {
            await Kubectl.RunAsync("delete", "storecluster", Name, "--timeout=60s");
            await Kubectl.RunAsync("delete", "secret", Name);
            await Certificates.DeleteAsync();
        }
    }

    /// <summary>Renews the Secrets under a client that knows only the old CA. Returns the key ID of that CA.</summary>
    async Task<string> AnnounceAsync(TestCA first, TestCA next)
    {
        using var files = new CertificateDirectory();
        await using var client = await ConnectAsync(files, first, trusted: first.Pem);
        await Certificates.ProvideAsync(Certificates.Peers, next);
        await RestartMemberAsync();
        await UntilValidAsync(status => TrustedCAs(status, "peer") is ["CN=next root"]);
        await client.WaitForNextWriteAsync();
        var stall = client.TakeLongestStall();
        output.WriteLine($"{client.Acknowledged} writes, longest pause {stall.TotalMilliseconds:0} ms");
        Assert.True(stall < TimeSpan.FromSeconds(15), $"writes stalled for {stall}: {client.LastFailure}");

        // Only the restart may have failed a write.
        var failures = client.Failures;
        await Certificates.ProvideAsync(Certificates.Members, next);
        var waiting = await StoreClusterFixture.UntilAsync(
            "the CA rotation to wait for clients",
            status => StoreClusterFixture.Reason(status, "CertificatesReady") == "CARotationPending",
            Name
        );
        await client.WaitForNextWriteAsync();
        Assert.True(client.Failures == failures, $"a write failed: {client.LastFailure}");
        await client.AssertNoWritesLostAsync();
        return waiting.GetProperty("tls").GetProperty("clientCARotation").GetProperty("replaces").GetString()!;
    }

    /// <summary>Confirms the rotation under a renewed client, and kills the operator while it completes.</summary>
    static async Task RetireAsync(TestCA first, TestCA next, string oldKey)
    {
        using var files = new CertificateDirectory();
        await using var client = await ConnectAsync(files, next, trusted: first.Pem + next.Pem);
        await Kubectl.RunAsync("annotate", "storecluster", Name, $"storecluster.io/confirm-ca-rotation={oldKey}");
        await StoreClusterFixture.KillOperatorAsync();
        await UntilValidAsync(status => TrustedCAs(status, "client") is ["CN=next root"]);
        await client.WaitForNextWriteAsync();
        Assert.True(client.Failures == 0, $"{client.Failures} writes failed; the last error was {client.LastFailure}");
        await client.AssertNoWritesLostAsync();
    }

    static async Task RestartMemberAsync()
    {
        var pod = (await StoreClusterFixture.PodsAsync("metadata.name", Name))[0];
        var uid = (await Kubectl.FindPodAsync(pod))!.Metadata.Uid;
        await Kubectl.RunAsync("delete", "pod", pod, "--wait=false");
        await Kubectl.UntilAsync(
            async () =>
                await Kubectl.FindPodAsync(pod) is { } current
                && current.Metadata.Uid != uid
                && current.Status.Conditions?.Any(condition => condition is { Type: "Ready", Status: "True" }) == true
                    ? null
                    : $"pod {pod} has not rejoined",
            TimeSpan.FromMinutes(2)
        );
    }

    static Task<JsonElement> UntilValidAsync(Func<JsonElement, bool> isTrusted) =>
        StoreClusterFixture.UntilAsync(
            "three ready members with valid certificates",
            status =>
                StoreClusterFixture.IsReadyWith(status, 3)
                && StoreClusterFixture.Reason(status, "CertificatesReady") == "CertificatesIssued"
                && isTrusted(status),
            Name
        );

    static string?[] TrustedCAs(JsonElement status, string port) =>
        [
            .. from ca in status.GetProperty("tls").GetProperty("trustedCAs").EnumerateArray()
            where ca.GetProperty("port").GetString() == port
            select ca.GetProperty("subject").GetString(),
        ];

    /// <summary>Starts a client whose connections last one second, so that it keeps performing handshakes.</summary>
    static async Task<WritingClient> ConnectAsync(CertificateDirectory files, TestCA issuer, string trusted)
    {
        using var certificate = issuer.SignClient("writer");
        files.Write("tls", certificate);
        var address = await Kubectl.RunAsync("get", "service", Name, "-o", "jsonpath={.spec.clusterIP}");
        var directory = Path.GetDirectoryName(files.Write("ca.crt", trusted));
        var endpoint = new ClientEndpoint($"https://{address}:2379", ServerName, directory);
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
}
