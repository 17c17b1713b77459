using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>The smoke test on the oldest supported Kubernetes, with the images that `make demo` built.</summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesOldestVersionTests(KubernetesDemo demo)
{
    static readonly OwnKubernetes Oldest = new("/run/kube-oldest", "7743", "10.89", version: "1.29.4");

    static readonly TimeSpan Limit = TimeSpan.FromMinutes(6);

    [Fact]
    public async Task The_chart_installs_and_an_empty_spec_serves_a_key_over_mTLS()
    {
        demo.RequireKubernetes();
        OwnKubernetes.Require();
        try
        {
            (await Oldest.RunAsync("up", Limit, "--nodes", "1")).Succeeded();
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
            await Oldest.RunAsync("down", Limit);
        }
    }

    static async Task<string> RunAsync(string line, string? input = null) =>
        (await Oldest.ShellAsync(line, Limit, input)).Succeeded().Output;
}
