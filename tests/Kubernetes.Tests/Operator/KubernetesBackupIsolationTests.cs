using System.Security.Cryptography;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Tests that neither a backup volume nor scratch space stops a member, while a client writes.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesRepair)]
public sealed class KubernetesBackupIsolationTests
{
    static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(5);

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Members_start_while_the_backup_volume_cannot_be_mounted()
    {
        const string Name = "mounted";
        var directory = Path.Combine(KubernetesDemo.Cluster.DirectoryPath, "volumes", $"{Name}-{Guid.NewGuid():N}");
        Directory.CreateDirectory(directory);
        try
        {
            await CreateSharedVolumeAsync(Name, directory);
            await CreateClusterAsync(Name, $$"""{volume: {claimName: {{Name}} } }""");
            await using var client = new WritingClient(await KubernetesDemo.ClientEndpointAsync(Name));
            await client.WaitForNextWriteAsync();

            // Existing mounts keep working, and new ones fail.
            Directory.Move(directory, $"{directory}-away");
            var before = await StoreClusterFixture.PodsAsync("metadata.uid", Name);
            await Kubectl.RunAsync("delete", "pods", "-l", $"storecluster.io/agent-of={Name}");
            await Kubectl.RunAsync("delete", "pods", $"{Name}-1-0", $"{Name}-2-0");
            await UntilAsync(Name, "ready members and a report of the mount failure", status =>
                StoreClusterFixture.IsReadyWith(status, 3)
                && StoreClusterFixture.Reason(status, "BackupReady") == "BackupAgentUnreachable"
                && status.ToString().Contains("MountVolume", StringComparison.Ordinal)
            );
            await client.WaitForNextWriteAsync();
            Assert.Single(
                before.Intersect(await StoreClusterFixture.PodsAsync("metadata.uid", Name), StringComparer.Ordinal)
            );

            Directory.Move($"{directory}-away", directory);
            await UntilAsync(Name, "a recent backup", IsBackedUp);
            await VerifyAsync(Name, "recovered", expected: "Succeeded");
            await client.AssertNoWritesLostAsync();
        }
        finally
        {
            await new CompanyCertificates(Name).DeleteAsync();
            await DeleteAsync($"storecluster/{Name}", $"storebackup/{Name}-recovered", $"pvc/{Name}", $"pv/{Name}");
        }
    }

    [Fact]
    public async Task A_verification_that_exceeds_a_default_storage_limit_evicts_no_member()
    {
        const string Name = "limited";
        await using var bucket = await ObjectServer.StartAsync();
        try
        {
            await ObjectServer.CreateSecretAsync(Name, "testsecret");
            await StrictNamespace.LimitAsync("default", ephemeralStorage: "50Mi");
            await CreateClusterAsync(Name, bucket.Target(Name));
            var endpoint = await KubernetesDemo.ClientEndpointAsync(Name);
            await WriteRandomAsync(endpoint, mebibytes: 200);
            await using var client = new WritingClient(endpoint);
            var members = await StoreClusterFixture.PodsAsync("metadata.uid", Name);

            await VerifyAsync(Name, "rejected", expected: "raise spec.backup.resources.limits.ephemeral-storage");
            await client.WaitForNextWriteAsync();
            Assert.Equal(members, await StoreClusterFixture.PodsAsync("metadata.uid", Name));

            await StoreClusterFixture.PatchAsync(
                """
                {"backup": {"resources":
                  {"requests": {"ephemeral-storage": "50Mi"}, "limits": {"ephemeral-storage": "2Gi"} } } }
                """,
                Name
            );
            await UntilAsync(Name, "members without sidecars", IsBackedUp);
            await VerifyAsync(Name, "passed", expected: "Succeeded");
            Assert.DoesNotContain(
                $"{Name}-",
                await Kubectl.RunAsync("get", "events", "--field-selector=reason=Evicted"),
                StringComparison.Ordinal
            );
            await client.AssertNoWritesLostAsync();
        }
        finally
        {
            await StrictNamespace.LimitAsync("default", StrictNamespace.EphemeralStorage);
            await new CompanyCertificates(Name).DeleteAsync();
            await DeleteAsync(
                $"storecluster/{Name}",
                $"storebackup/{Name}-rejected",
                $"storebackup/{Name}-passed",
                $"secret/{Name}"
            );
        }
    }

    /// <summary>Creates a volume that every node can mount, because all nodes run on this machine.</summary>
    static Task CreateSharedVolumeAsync(string name, string directory) =>
        Kubectl.ApplyAsync(
            $$"""
            apiVersion: v1
            kind: PersistentVolume
            metadata: {name: {{name}} }
            spec:
              storageClassName: {{name}}
              capacity: {storage: 1Gi}
              accessModes: [ReadWriteMany]
              local: {path: {{directory}} }
              nodeAffinity:
                required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}
            ---
            apiVersion: v1
            kind: PersistentVolumeClaim
            metadata: {name: {{name}}, namespace: default}
            spec:
              storageClassName: {{name}}
              volumeName: {{name}}
              accessModes: [ReadWriteMany]
              resources: {requests: {storage: 1Gi} }
            """
        );

    static async Task CreateClusterAsync(string name, string target)
    {
        var certificates = new CompanyCertificates(name);
        await certificates.ProvideAsync();
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreCluster
            metadata: {name: {{name}}, namespace: default}
            spec:
              replicas: 3
              storage: {size: 2Gi, retentionPolicy: {whenDeleted: Delete} }
              tls: {{certificates.Spec}}
              update: {minReadySeconds: 1}
              backup: {target: {{target}}, unencrypted: true, recoveryPointSeconds: 60}
            """
        );
        await UntilAsync(name, "a first backup", IsBackedUp);
    }

    static async Task WriteRandomAsync(ClientEndpoint endpoint, int mebibytes)
    {
        using var channel = GrpcChannel.ForAddress(
            endpoint.Url,
            new GrpcChannelOptions { HttpHandler = endpoint.Dial(), DisposeHttpClient = true }
        );
        for (var number = 0; number < mebibytes; number++)
            await new KV.KVClient(channel).PutAsync(
                new()
                {
                    Key = ByteString.CopyFromUtf8($"large-{number}"),
                    Value = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(1 << 20)),
                },
                cancellationToken: Cancellation
            );
    }

    /// <summary>Requests a verified backup, and waits until its phase or message contains a text.</summary>
    static async Task VerifyAsync(string cluster, string suffix, string expected)
    {
        await Kubectl.ApplyAsync(
            $$"""
            apiVersion: storecluster.io/v1beta1
            kind: StoreBackup
            metadata: {name: {{cluster}}-{{suffix}}, namespace: default}
            spec: {clusterRef: {name: {{cluster}} }, verify: true, keep: false}
            """
        );
        await Kubectl.UntilAsync(
            async () =>
            {
                var backup = JsonObject.Create(await Kubectl.ReadAsync("storebackups", $"{cluster}-{suffix}"))!;
                var text = $"{backup["status"]?["phase"]} {backup["status"]?["message"]}";
                return text.Contains(expected, StringComparison.Ordinal) ? null : $"expected '{expected}': {text}";
            },
            WaitTimeout
        );
    }

    static bool IsBackedUp(JsonElement status) =>
        StoreClusterFixture.IsReadyWith(status, 3) && StoreClusterFixture.Condition(status, "BackupReady") == "True";

    static Task<JsonElement> UntilAsync(string name, string description, Func<JsonElement, bool> predicate) =>
        StoreClusterFixture.UntilAsync(description, predicate, name, within: WaitTimeout);

    static Task<string> DeleteAsync(params string[] objects) =>
        Kubectl.RunAsync(["delete", .. objects, "--ignore-not-found", "--timeout=100s"]);
}
