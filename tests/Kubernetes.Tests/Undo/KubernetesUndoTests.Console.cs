using Xunit;

namespace Kubernetes.Tests;

public sealed partial class KubernetesUndoTests
{
    [Fact]
    public async Task A_deleted_namespace_is_restored_in_the_web_console()
    {
        await cluster.RunAsync(
            $"kubectl create namespace kiosk; kubectl -n kiosk create deployment old --image={cluster.Image}"
                + " --replicas=0; kubectl -n kiosk delete deployment old"
        );
        await cluster.RunAsync(
            "kubectl create namespace market; kubectl -n market create configmap prices --from-literal=apple=3;"
                + " kubectl -n market create secret generic bank --from-literal=pin=1234;"
                + $" kubectl -n market create deployment web --image={cluster.Image};"
                + " kubectl -n market expose deployment web --port=80; kubectl delete namespace market"
        );
        var member = cluster.Store[0].ClientUrl;
        await using var console = await ConsoleProcess.StartAsync([
            $"--endpoints={member}",
            $"--kubeconfig={cluster.Kubeconfig}",
        ]);

        await BrowserStory.RunAsync("kubernetes.js", member, console.Link.AbsoluteUri);

        const string Data = "kubectl -n market get configmap/prices secret/bank -o jsonpath='{.items[*].data.*}'";
        Assert.Equal("3 MTIzNA==", (await cluster.RunAsync(Data)).Trim());
        await cluster.RunAsync("kubectl -n kiosk get deployment old");
        await cluster.UntilAsync("kubectl -n market rollout status deployment/web --timeout=10s");
    }
}
