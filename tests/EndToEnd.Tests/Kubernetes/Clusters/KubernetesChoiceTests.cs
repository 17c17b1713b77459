using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Tests the selection of the Kubernetes cluster, as far as that is possible without Docker.</summary>
public sealed class KubernetesChoiceTests
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_environment_variable_selects_the_cluster_and_an_unknown_value_is_rejected()
    {
        Assert.Null(KubernetesSelector.Of(null, null));
        Assert.IsType<ExistingKubernetes>(KubernetesSelector.Of("", "/some/kubeconfig"));
        await using var k3s = KubernetesSelector.Of("k3s", "/some/kubeconfig");
        Assert.IsType<K3sKubernetes>(k3s);
        Assert.Contains(
            "use kubeconfig",
            Assert.Throws<ArgumentException>(() => KubernetesSelector.Of("kind", null)).Message,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task Starting_K3s_without_Docker_reports_the_cause_and_the_remedy()
    {
        await using var k3s = new K3sKubernetes($"tcp://127.0.0.1:{Ports.Allocate()}");
        var failure = await Assert.ThrowsAsync<InvalidOperationException>(() => k3s.StartAsync(Cancellation));
        Assert.Matches("^E2E_CLUSTER=k3s .*Docker", failure.Message);
        Assert.Contains("set KUBECONFIG", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_demo_script_uploads_image_archives_to_the_image_loader()
    {
        var archive = Path.GetTempFileName();
        await File.WriteAllBytesAsync(archive, new byte[100_000], Cancellation);
        long loaded = 0;
        await using var loader = ImageLoader.Start(
            (path, _) =>
            {
                loaded = new FileInfo(path).Length;
                return Task.CompletedTask;
            }
        );
        (await LoadAsync(loader, archive)).Succeeded();
        Assert.Equal(100_000, loaded);
        File.Delete(archive);
    }

    [Fact]
    public async Task The_demo_script_fails_with_the_cause_if_an_image_cannot_be_loaded()
    {
        await using var loader = ImageLoader.Start(
            (_, _) => throw new InvalidOperationException("no space left on device")
        );
        var result = await LoadAsync(loader, Path.Combine(Binaries.RepositoryRoot, "README.md"));
        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains("no space left on device", result.Output + result.Error, StringComparison.Ordinal);
    }

    static Task<ShellResult> LoadAsync(ImageLoader loader, string archive) =>
        Shell.RunAsync(
            Path.Combine(Binaries.RepositoryRoot, ".ci/demo"),
            ["load", archive],
            new Dictionary<string, string>(StringComparer.Ordinal) { ["LOAD_IMAGE"] = loader.Command },
            TimeSpan.FromMinutes(1),
            cancellationToken: Cancellation
        );
}
