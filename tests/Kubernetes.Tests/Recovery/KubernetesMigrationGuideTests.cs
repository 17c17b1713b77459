using System.Security.Cryptography;
using Xunit;
using static Kubernetes.Tests.Guide;

namespace Kubernetes.Tests;

/// <summary>Follows the guides that migrate an application from an etcd in a pod, and return it to that etcd.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesStandby)]
public sealed class KubernetesMigrationGuideTests : IAsyncLifetime
{
    const string InApplication = "kubectl exec deployment/application --";
    const string Etcdctl = $"{InApplication} etcdctl";

    readonly string @namespace = $"migration-{RandomNumberGenerator.GetHexString(6, lowercase: true)}";
    Workstation shell = null!;

    public async ValueTask InitializeAsync()
    {
        await EtcdWorkload.LoadImageAsync();
        shell = new Workstation(("guide", @namespace));
        await shell.RunAsync($"kubectl create namespace {@namespace}; ln -s {Repository.At("charts")} charts");
    }

    public async ValueTask DisposeAsync()
    {
        await Kubectl.RunAsync("delete", "namespace", @namespace, "--ignore-not-found");
        shell.Dispose();
    }

    [Fact]
    public async Task The_Service_of_etcd_is_redirected_to_a_StoreCluster_and_back()
    {
        await shell.RunAsync(
            $"""
            kubectl apply -f - <<'END'
            {EtcdWorkload.Server("etcd")}
            ---
            {EtcdWorkload.Application("http://etcd:2379")}
            END
            """
        );
        await UntilAsync("put first kept", "OK");
        await shell.RunAsync(
            Migration.Find("kind: StoreCluster"),
            ("https://etcd-0.etcd.shop.svc:2379, https://etcd-1.etcd.shop.svc:2379", "http://etcd:2379"),
            ("credentialsSecretRef: { name: etcd-client }", "")
        );
        await shell.RunAsync($"{Etcdctl} put last kept");

        await shell.RunAsync(Migration.Find("switchOver"));
        await AssertWritesAreRejectedAsync();
        await shell.RunAsync(Migration.Find("patch service"));
        await UntilAsync("member list", "orders-1");
        Assert.Equal("first\nkept\nlast\nkept", await GetAllAsync());
        await shell.RunAsync($"{InApplication} {Migration.Find("snapshot save")} /tmp/back.db");

        await shell.RunAsync(
            Migration.Find("patch service"),
            ("\"storecluster.io/cluster\": \"orders\"", "\"app\": \"etcd\"")
        );
        await shell.RunAsync("kubectl delete storecluster orders --cascade=foreground");
        await shell.RunAsync(Migration.Find("alarm disarm"));
        await UntilAsync("put returned kept", "OK");
        Assert.Equal("first\nkept\nlast\nkept\nreturned\nkept", await GetAllAsync());
    }

    [Fact]
    public async Task A_release_with_etcd_is_migrated_after_a_canceled_attempt_and_then_rolled_back()
    {
        using var chart = new ParentChart(
            Repository.Root,
            "{}",
            EtcdWorkload.Application(
                """{{ include "store-cluster.endpoint" .Subcharts.etcd | quote }}""",
                """{{ include "store-cluster.rootSecretName" .Subcharts.etcd }}"""
            )
        );
        await InstallWithEtcdAsync();
        await StartAndCancelAsync();

        await shell.RunAsync(Chart.Find("helm install shop-store"));
        await shell.RunAsync(Chart.Find("fullnameOverride: shop-store"), (Patch, "cat > shop.yaml"));
        await shell.RunAsync($"ln -s {chart.Location} shop; {Chart.Find("helm template shop")}");
        await shell.RunAsync($"{Etcdctl} put last kept");
        await shell.RunAsync(Chart.Find("--take-ownership"));
        await shell.RunAsync(Chart.Find("kubectl annotate"));
        await UntilAsync("put migrated kept", "OK");
        await shell.RunAsync("kubectl wait storecluster/shop-store --for=condition=Ready --timeout=5m");
        Assert.Equal("first\nkept\nlast\nkept\nmigrated\nkept", await GetAllAsync());
        Assert.DoesNotMatch("--shadow-of|name: shop-etcd-0", await shell.RunAsync("kubectl get pods -o yaml"));

        await shell.RunAsync(Chart.Find("helm rollback shop"));
        await UntilAsync("member list", "http://shop-etcd:2379");
        await shell.RunAsync("kubectl wait storecluster/shop-store --for=delete --timeout=2m");
        await AssertWritesAreRejectedAsync();
        Assert.Equal("first\nkept\nlast\nkept", await GetAllAsync());
        await shell.RunAsync($"{Etcdctl} alarm disarm; {Etcdctl} put returned kept");
        Assert.Contains("data-shop-store-1-0", await shell.RunAsync("kubectl get pvc"), StringComparison.Ordinal);
    }

    async Task InstallWithEtcdAsync()
    {
        await shell.RunAsync(
            $$"""
            mkdir -p previous/templates
            echo '{apiVersion: v2, name: application, version: 0.9.0}' > previous/Chart.yaml
            cat > previous/templates/all.yaml <<'END'
            {apiVersion: v1, kind: Secret, metadata: {name: shop-etcd}, stringData: {etcd-root-password: "a b$c"} }
            ---
            {{EtcdWorkload.Server("shop-etcd")}}
            ---
            {{EtcdWorkload.Application("http://shop-etcd:2379", "shop-etcd")}}
            END
            helm install shop ./previous --wait
            kubectl exec shop-etcd-0 -- etcdctl user add 'root:a b$c'
            kubectl exec shop-etcd-0 -- etcdctl auth enable
            """
        );
        await UntilAsync("put first kept", "OK");
    }

    async Task StartAndCancelAsync()
    {
        await shell.RunAsync(Chart.Find("create secret generic shop-store"));
        await shell.RunAsync(Chart.Find("http://shop-etcd:2379"), (Patch, "cat > migration.yaml"));
        await shell.RunAsync(Chart.Find("helm install shop-store"));
        await shell.RunAsync(Chart.Find("kubectl delete storecluster shop-store"));
        await shell.RunAsync($"{Etcdctl} put first kept");
    }

    async Task AssertWritesAreRejectedAsync() =>
        Assert.Contains(
            "corrupt cluster",
            await shell.RunAsync($"! {Etcdctl} put late lost"),
            StringComparison.Ordinal
        );

    Task<string> GetAllAsync() => shell.RunAsync($"{Etcdctl} get '' --prefix");

    /// <summary>Repeats a command until the application's pod and the Service's endpoints have changed.</summary>
    Task UntilAsync(string arguments, string expected) =>
        Kubectl.UntilAsync(
            async () =>
                await shell.RunAsync($"{Etcdctl} {arguments}") is var output
                && output.Contains(expected, StringComparison.Ordinal)
                    ? null
                    : output,
            GuideCluster.Limit
        );
}
