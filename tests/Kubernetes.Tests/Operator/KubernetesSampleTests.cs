using System.Security.Cryptography;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Tests the samples in crds/examples. The basic sample is covered by <c>make demo</c>.</summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesSampleTests
{
    const string Empty = "empty";
    const string Production = "production";

    static readonly string DirectoryPath = Path.Combine(Repository.Root, "crds/examples");

    [Fact]
    public async Task Every_sample_passes_strict_server_side_validation()
    {
        foreach (var sample in Directory.GetFiles(DirectoryPath, "*.yaml"))
        {
            var applied = await Kubectl.TryAsync("apply", "--dry-run=server", "--validate=strict", "-f", sample);
            Assert.True(applied.ExitCode == 0, $"{sample}: {applied.Error}");
            Assert.DoesNotContain("Warning", applied.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    [Soak(Shard.KubernetesOperator)]
    public async Task A_StoreCluster_with_an_empty_spec_becomes_ready()
    {
        try
        {
            await Kubectl.ApplyAsync(
                $$"""
                apiVersion: storecluster.io/v1beta1
                kind: StoreCluster
                metadata: {name: {{Empty}}, namespace: default}
                spec: {}
                """
            );
            await StoreClusterFixture.UntilAsync("a ready cluster", StoreClusterFixture.Ready, Empty);
        }
        finally
        {
            await Kubectl.RunAsync("delete", "storecluster", Empty, "--ignore-not-found", "--timeout=60s");
            await Kubectl.RunAsync("delete", "pvc", "-l", $"storecluster.io/cluster={Empty}", "--wait=false");
        }
    }

    /// <summary>The sample's endpoint and credentials are replaced with those of the local S3 server.</summary>
    [Fact]
    [Soak(Shard.KubernetesOperator)]
    public async Task The_production_sample_becomes_ready_and_is_backed_up()
    {
        await using var bucket = await ObjectServer.StartAsync();
        var text = await File.ReadAllTextAsync(
            Path.Combine(DirectoryPath, "storecluster-production.yaml"),
            TestContext.Current.CancellationToken
        );
        var sample = text.Replace("metadata:\n", $"metadata:\n  namespace: {Production}\n", StringComparison.Ordinal)
            .Replace("http://minio.minio.svc:9000", bucket.Endpoint, StringComparison.Ordinal)
            .Replace("bucket: backups", $"bucket: {bucket.Bucket}", StringComparison.Ordinal)
            .Replace("access-key-id: change-me", "access-key-id: test", StringComparison.Ordinal)
            .Replace("secret-access-key: change-me", "secret-access-key: testsecret", StringComparison.Ordinal)
            .Replace(
                "change-me-to-what-openssl-rand-hex-32-prints",
                $"\"{Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(32))}\"",
                StringComparison.Ordinal
            );
        try
        {
            await StrictNamespace.CreateAsync(Production);
            await Kubectl.ApplyAsync(sample);
            await StoreClusterFixture.UntilAsync(
                "three ready members with backups",
                status =>
                    StoreClusterFixture.IsReadyWith(status, 3)
                    && StoreClusterFixture.Condition(status, "BackupReady") == "True"
                    && StoreClusterFixture.Condition(status, "AuthReady") == "True"
                    && StoreClusterFixture.Condition(status, "CertificatesReady") == "True",
                Production,
                Production
            );
        }
        finally
        {
            await Kubectl.RunAsync("delete", "namespace", Production, "--ignore-not-found");
        }
    }
}
