using Xunit;

namespace Kubernetes.Tests;

/// <summary>A random walk through changes and disasters on real pods. tests/README.md describes the checks.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesWalk)]
public sealed class KubernetesWalkTests(ITestOutputHelper output)
{
    [Fact]
    public async Task Clusters_recover_without_losing_writes_and_only_disasters_raise_alerts()
    {
        await using var bucket = await ObjectServer.StartAsync();
        foreach (var seed in Seeds.For(fixedCount: 1, newCount: 1, soakCount: 1))
        {
            using var prometheus = await DocumentedPrometheus.StartAsync();
            await using var walk = new RandomWalk(seed, bucket, prometheus, output);
            await walk.RunAsync();
        }
    }
}
