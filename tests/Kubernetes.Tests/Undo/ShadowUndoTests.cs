using System.Security.Cryptography;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Restores a namespace of a cluster that stays on etcd, from its shadow.</summary>
[Soak(Shard.KubernetesUndo)]
public sealed class ShadowUndoTests
{
    [Fact]
    public async Task A_namespace_is_restored_with_its_encrypted_secret_also_after_a_compaction_and_a_gap()
    {
        await using var shadow = await LoopbackShadow.CreateAsync();
        var encryption = Path.Combine(shadow.Etcd.DirectoryPath, "encryption.yaml");
        await File.WriteAllTextAsync(encryption, EncryptionConfiguration(), TestContext.Current.CancellationToken);
        await using var kubernetes = new LocalKubernetes("shadow-undo", "10.88")
        {
            ApiServerArguments = $"--encryption-provider-config={encryption} --etcd-compaction-interval=24h",
        };
        await kubernetes.StartAsync(nodes: 1, shadow.Etcd[0].ClientUrl);
        await shadow.StartAsync();
        await RunAsync(
            "kubectl create namespace shop; kubectl -n shop create secret generic bank --from-literal=pin=1"
        );
        var restore = $"{Binaries.Store} restore -n shop --yes --endpoints {shadow.Member.ClientUrl}";

        await RunAsync($"kubectl delete namespace shop; {restore}");
        await RequireSecretAsync();

        await RunAsync("kubectl delete namespace shop");
        var old = await shadow.PutAsync("before the compaction");
        await shadow.CompactAsync(await shadow.PutAsync("compact_rev_key", $"{old + 1}"));
        await Wait.UntilAsync(async () =>
            await TryAsync($"kubectl get --raw '/api/v1/secrets?resourceVersion={old}&resourceVersionMatch=Exact'")
                is { ExitCode: not 0 }
        );
        await using (
            var other = await LoopbackCluster.StartAsync(Product.Etcd, 1, TestContext.Current.CancellationToken)
        )
        {
            var failed = await TryAsync($"{restore} --etcd-endpoint {other[0].ClientUrl}");
            Assert.Contains("belongs to another cluster", failed.ToString(), StringComparison.Ordinal);
            Assert.Equal(1, (await LoopbackShadow.ReadAsync(other[0])).Header.Revision);
        }
        await RunAsync(restore);
        await RequireSecretAsync();

        await using var agent = new BackupAgent(shadow.Member, location: null);
        await RunAsync("kubectl -n shop create job once --image=none");
        var beforeGap = await shadow.PutAsync("before the gap");
        await agent.WaitUntilBackedUpAsync(beforeGap);
        shadow.Partition();
        await RunAsync("kubectl -n shop delete secret/bank job/once");
        await shadow.CompactAsync(await shadow.PutAsync("at the end of the gap"));
        shadow.Heal();
        await agent.WaitUntilBackedUpAsync(await shadow.PutAsync("after the gap"));
        var plan = await RunAsync($"{restore} --at {beforeGap} --only-deleted");
        await RequireSecretAsync();
        Assert.Matches("skip +jobs.batch shop/once", plan);

        Task<ShellResult> TryAsync(string line) => kubernetes.ShellAsync($"set -e; {line}", Wait.DefaultTimeout);

        async Task<string> RunAsync(string line) => (await TryAsync(line)).Succeeded().Output;

        async Task RequireSecretAsync() =>
            Assert.Equal("MQ==", (await RunAsync("kubectl -n shop get secret bank -o jsonpath='{.data.pin}'")).Trim());
    }

    static string EncryptionConfiguration() =>
        $$"""
            apiVersion: apiserver.config.k8s.io/v1
            kind: EncryptionConfiguration
            resources:
              - resources: [secrets]
                providers: [aesgcm: {keys: [{name: one, secret: {{Convert.ToBase64String(
                RandomNumberGenerator.GetBytes(32)
            )}} }]}]
            """;
}
