using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Runs a smoke test on the oldest supported Kubernetes version, with the images that <c>make demo</c> built.
/// </summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesOldestVersionTests
{
    static readonly LocalKubernetes OldestKubernetes = new("oldest", "10.89") { Version = "1.29.4" };

    static readonly TimeSpan WaitTimeout = TimeSpan.FromMinutes(6);

    [Fact]
    [Soak(Shard.KubernetesOnStore)]
    public async Task The_chart_installs_and_an_empty_spec_serves_a_key_over_mTLS()
    {
        try
        {
            await OldestKubernetes.StartAsync(nodes: 1);
            Assert.Contains("Server Version: v1.29.", await RunAsync("kubectl version"), StringComparison.Ordinal);
            await RunAsync("$LOAD_IMAGE out/images/store.tar out/images/operator.tar");
            await RunAsync(
                "helm install store-operator charts/store-operator --namespace store-system --create-namespace"
                    + " --set image.tag=dev --set replicaCount=1 --wait --timeout 4m"
            );
            await RunAsync("kubectl apply --dry-run=server --validate=strict -f crds/examples");
            await RunAsync(
                "kubectl apply -f -",
                "apiVersion: storecluster.io/v1beta1\nkind: StoreCluster\nmetadata: {name: smoke}\nspec: {}"
            );
            await RunAsync(
                "kubectl wait --for=condition=Ready storecluster/smoke --timeout=4m"
                    + " || { kubectl describe storecluster smoke; false; }"
            );
            var etcdctl =
                $"PATH=$PWD/out/plugin:{Path.GetDirectoryName(Binaries.EtcdctlOf("3.5"))}:$PATH"
                + " kubectl storecluster etcdctl smoke --";
            await RunAsync($"{etcdctl} put greeting hello");
            Assert.Equal("hello", (await RunAsync($"{etcdctl} get greeting --print-value-only")).Trim());
        }
        finally
        {
            await OldestKubernetes.DisposeAsync();
        }
    }

    static async Task<string> RunAsync(string line, string? input = null) =>
        (await OldestKubernetes.ShellAsync(line, WaitTimeout, input)).Succeeded().Output;
}
