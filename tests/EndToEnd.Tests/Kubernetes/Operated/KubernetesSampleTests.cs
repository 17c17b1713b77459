using System.Security.Cryptography;
using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>The samples in crds/examples. `make demo` runs the one for a beginner.</summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesSampleTests(KubernetesDemo demo)
{
    const string Empty = "empty";
    const string Production = "production";

    static readonly string Folder = Path.Combine(Binaries.RepositoryRoot, "crds/examples");

    [Fact]
    public async Task Every_sample_is_let_in_and_no_field_of_it_is_unknown()
    {
        demo.RequireKubernetes();
        foreach (var sample in Directory.GetFiles(Folder, "*.yaml"))
        {
            var applied = await Kubectl.TryAsync("apply", "--dry-run=server", "--validate=strict", "-f", sample);
            Assert.True(applied.ExitCode == 0, $"{sample}: {applied.Error}");
            Assert.DoesNotContain("Warning", applied.Error, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_empty_spec_is_a_complete_StoreCluster()
    {
        demo.RequireKubernetes();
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
            await OperatedCluster.UntilAsync("cluster that serves", OperatedCluster.Ready, Empty);
        }
        finally
        {
            await Kubectl.RunAsync("delete", "storecluster", Empty, "--ignore-not-found", "--timeout=60s");
            await Kubectl.RunAsync("delete", "pvc", "-l", $"storecluster.io/cluster={Empty}", "--wait=false");
        }
    }

    /// <summary>With the addresses and Secrets of this machine.</summary>
    [Fact]
    public async Task The_sample_for_a_production_team_serves_and_is_backed_up()
    {
        demo.RequireKubernetes();
        await using var bucket = await ObjectServer.StartAsync();
        var text = await File.ReadAllTextAsync(
            Path.Combine(Folder, "storecluster-production.yaml"),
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
            await Kubectl.RunAsync("create", "namespace", Production);
            await Kubectl.ApplyAsync(sample);
            await OperatedCluster.UntilAsync(
                "three members that serve and are backed up",
                status =>
                    OperatedCluster.ReadyWith(status, 3)
                    && OperatedCluster.Condition(status, "BackupReady") == "True"
                    && OperatedCluster.Condition(status, "AuthReady") == "True"
                    && OperatedCluster.Condition(status, "CertificatesReady") == "True",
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
