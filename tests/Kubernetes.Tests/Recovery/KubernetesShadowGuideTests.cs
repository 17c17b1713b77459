using System.Text.Json;
using Xunit;
using static Kubernetes.Tests.Guide;

namespace Kubernetes.Tests;

/// <summary>Follows the shadow guide on real pods, against an etcd with TLS and authentication.</summary>
[Collection<KubernetesInstallation>]
[Soak(Shard.KubernetesStandby)]
public sealed class KubernetesShadowGuideTests : IAsyncLifetime
{
    const string Namespace = "shadow";
    const string Kinds = "storeclusters,statefulsets,pods,pvc,services,secrets,pdb,networkpolicies,controllerrevisions";

    /// <summary>Opens the link as a browser would, and requests the history's bounds.</summary>
    const string UseConsole = """
        trap "kill -- -$!" EXIT
        until grep -q token= link; do kill -0 $!; sleep 0.2; done
        url=$(grep -o 'http.*token=[^ ]*' link)
        origin=${url%/console/*} token=${url#*token=}
        session=$(curl -sSf --noproxy '*' $origin/local/session -d "{\"token\": \"$token\"}" | cut -d'"' -f4)
        curl -sSf --noproxy '*' $origin/v3/history/bounds -H "Console-Session: $session" -d '{}'
        """;

    Workstation shell = null!;
    ObjectServer bucket = null!;
    ShadowedEtcd etcd = null!;

    public async ValueTask InitializeAsync()
    {
        shell = new Workstation(("guide", Namespace));
        bucket = await ObjectServer.StartAsync();
        etcd = new ShadowedEtcd(new Uri(bucket.Endpoint).Host);
        await etcd.StartAsync();
        await shell.RunAsync($"kubectl create namespace {Namespace}; ln -s {Repository.At("charts")} charts");
    }

    public async ValueTask DisposeAsync()
    {
        await Kubectl.RunAsync("delete", "namespace", Namespace, "--ignore-not-found");
        shell.Dispose();
        await etcd.DisposeAsync();
        await bucket.DisposeAsync();
    }

    [Fact]
    public async Task A_shadow_is_installed_removed_and_installed_again_and_then_replaces_etcd()
    {
        await CreateSecretsAsync();
        await etcd.RunAsync("put", "first", "kept");
        await etcd.SaveAsync();
        Assert.Contains("read-only shadow", await InstallAsync(), StringComparison.Ordinal);
        await UseAsync();
        await RenewCertificatesAsync();
        await StartTimelineAsync();
        await RestoreIntoNewClusterAsync();
        await RejoinAsync();
        await UninstallAsync();

        await InstallAsync();
        await SuspendAsync();
        await ScaleAsync();
        await ReplaceEtcdAsync();
        await shell.RunAsync(Shadow.Find("helm uninstall"));
        Assert.Equal(3, (await shell.RunAsync("kubectl get pvc -o name")).Split('\n').Length);
    }

    async Task CreateSecretsAsync()
    {
        await CopyCertificatesAsync();
        await shell.RunAsync(
            Shadow.Find("create secret generic etcd-client"),
            ("PASSWORD", ShadowedEtcd.Password),
            ("=ID", "=test"),
            ("=SECRET", "=testsecret")
        );
    }

    Task<string> InstallAsync() =>
        shell.RunAsync(
            Shadow.Find("helm install"),
            ("registry.example.com/store:0.1.0", "localhost/store:dev"),
            ("https://etcd.example:2379", etcd.Url),
            ("bucket: backups", $"bucket: {bucket.Bucket}"),
            ("https://minio.example:9000", bucket.Endpoint),
            ("replicas: 1", "replicas: 1\n  update: { minReadySeconds: 1 }")
        );

    async Task UseAsync()
    {
        await PutAsync("second");
        await UntilAsync("working backups", GuideCluster.IsHealthy);
        var report = await shell.RunAsync(Shadow.Find("kubectl storecluster status"));
        Assert.Contains("orders: Shadow, 1 of 1", report, StringComparison.Ordinal);
        Assert.Contains("Shadow of etcd in timeline 1 (gaps: 0)", report, StringComparison.Ordinal);
        await shell.RunAsync(Shadow.Find("helm test"));
        foreach (var console in (string[])[Shadow.Find("kubectl storecluster console"), Shadow.Find("-- console")])
        {
            var bounds = await shell.RunAsync($"set -m; : > link; {console} > link &\n{UseConsole}");
            Assert.Contains("revision", bounds, StringComparison.OrdinalIgnoreCase);
        }
        var values = await shell.RunAsync(Shadow.Find("--at 10m"), ("/config/db/url", "second"), ("10m", "0s"));
        Assert.Equal("second\nvalue\nvalue", values);
        // This etcd does not belong to Kubernetes, so the guide's restore is replaced by another command.
        var history = await shell.RunAsync(Shadow.Find("-- restore"), ("restore --namespace shop", "history second"));
        Assert.Contains("second", history, StringComparison.Ordinal);
        await shell.RunAsync(
            $"{Shadow.Find("snapshot export")}\ntest -s etcd.db",
            ("=ID", "=test"),
            ("=SECRET", "=testsecret"),
            ("s3://backups", $"s3://{bucket.Bucket}"),
            ("https://minio.example:9000", bucket.Endpoint)
        );
    }

    async Task RenewCertificatesAsync()
    {
        etcd.Certificates.AddNewCAs();
        etcd.Certificates.Reissue();
        etcd.Certificates.RemoveOldCAs();
        await etcd.RestartAsync();
        await UntilAsync("rejected certificates", status => Replication(status, "problem") == "AccessDenied");
        await Assert.ThrowsAsync<InvalidOperationException>(() => shell.RunAsync("helm test orders"));
        await CopyCertificatesAsync();
        // A change of the pod makes the kubelet update its volumes at once.
        await shell.RunAsync(
            $"""
            kubectl delete pod orders-test
            kubectl create secret generic etcd-client --from-file=ca.crt --from-file=tls.crt --from-file=tls.key \
              --from-literal=etcd-root-password={ShadowedEtcd.Password} --dry-run=client -o yaml | kubectl replace -f -
            kubectl annotate pod orders-1-0 renewed=true
            """
        );
        await PutAsync("renewed");
        Assert.Matches("^[0 ]+$", await shell.RunAsync("kubectl get pod orders-1-0 -o jsonpath={..restartCount}"));
    }

    async Task StartTimelineAsync()
    {
        var first = GuideCluster.Backup(await UntilAsync("working backups", GuideCluster.IsHealthy), "backupSetID");
        await etcd.RestoreAsync();
        await UntilAsync("a new backup set", status =>
            Counter(status, "timeline") == 2
            && GuideCluster.IsHealthy(status)
            && GuideCluster.Backup(status, "backupSetID") != first
        );
        Assert.Contains(first, await shell.RunAsync(Shadow.Find("backup-sets")), StringComparison.Ordinal);
    }

    async Task RestoreIntoNewClusterAsync() =>
        await shell.RunAsync(
            """
            kubectl delete storebackups --all
            kubectl storecluster backup orders
            backup=$(kubectl get storebackups -o jsonpath={.items[0].metadata.name})
            helm install copy charts/store-cluster --wait --values - <<END
            spec:
              replicas: 1
              storage: { retentionPolicy: { whenDeleted: Delete } }
              auth: { rootSecretRef: { name: etcd-client, key: etcd-root-password } }
              bootstrap: { restore: { backupRef: { name: $backup } } }
            END
            test "$(kubectl storecluster etcdctl copy -- get first --print-value-only)" = kept
            kubectl storecluster etcdctl copy -- put writable true
            helm uninstall copy --cascade foreground --wait
            """
        );

    /// <summary>Without backups, the shadow has the only copy of what a restore of etcd has discarded.</summary>
    async Task RejoinAsync()
    {
        await shell.RunAsync(
            "helm upgrade orders charts/store-cluster --reset-then-reuse-values --wait --set spec.backup=null"
        );
        await PutAsync("discarded");
        await etcd.RestoreAsync();
        var diverged = await UntilAsync("a divergence", status => Replication(status, "problem") == "Diverged");
        var request = $"timeline: 2, revision: {Replication(diverged, "revision")}";
        Assert.Contains(request, Replication(diverged, "message"), StringComparison.Ordinal);
        await shell.RunAsync(Shadow.Find("rejoin:"), ("timeline: 1, revision: 48211", request));
        await UntilAsync("a third timeline", status =>
            Counter(status, "timeline") == 3 && StoreClusterFixture.Ready(status)
        );
        Assert.Equal("", await GetAsync("discarded"));
    }

    async Task UninstallAsync()
    {
        await shell.RunAsync(Shadow.Find("helm uninstall"));
        await Wait.ForAsync(
            () => shell.RunAsync($"kubectl get {Kinds} -o name"),
            left => left == "secret/etcd-client\nsecret/orders-backup"
        );
        Assert.Equal("first\nkept\n", await etcd.RunAsync("get", "", "--prefix"));
        Assert.Equal("root\n", await etcd.RunAsync("user", "list"));
    }

    async Task SuspendAsync()
    {
        await UntilAsync("working backups", GuideCluster.IsHealthy);
        await shell.RunAsync("kubectl storecluster suspend orders");
        await etcd.RunAsync("put", "missed", "1");
        await etcd.RunAsync("put", "missed", "2");
        await etcd.RunAsync("compact", "4");
        await shell.RunAsync("kubectl storecluster resume orders");
        await UntilAsync("a gap", status => Counter(status, "gaps") == 1 && GuideCluster.IsHealthy(status));
    }

    async Task ScaleAsync()
    {
        await shell.RunAsync(Shadow.Find("replicas: 3"));
        await shell.RunAsync("kubectl storecluster replace-member orders orders-1");
        await PutAsync("replaced");
    }

    async Task ReplaceEtcdAsync()
    {
        var before = await UntilAsync("working backups", GuideCluster.IsHealthy);
        await etcd.RunAsync("del", "first");
        await etcd.RunAsync("put", "last", "value");

        await shell.RunAsync(Shadow.Find("switchOver: true"));

        Assert.Contains("corrupt cluster", (await etcd.TryAsync("put", "late", "")).Error, StringComparison.Ordinal);
        Assert.Equal("value", await GetAsync("last"));
        await shell.RunAsync("kubectl storecluster etcdctl orders -- put new value; helm test orders");
        await shell.RunAsync(Shadow.Find("shadow: null"));
        Assert.DoesNotMatch("--shadow-of|--user=root", await shell.RunAsync("kubectl get pods -o yaml"));
        await shell.RunAsync("kubectl storecluster backup orders");
        var after = await UntilAsync("working backups", GuideCluster.IsHealthy);
        Assert.Equal(GuideCluster.Backup(before, "backupSetID"), GuideCluster.Backup(after, "backupSetID"));
        var history = await shell.RunAsync("kubectl exec orders-2-0 -c store -- store history first --deleted");
        Assert.Contains("first", history, StringComparison.Ordinal);
    }

    async Task CopyCertificatesAsync()
    {
        var (ca, certificate, key) = etcd.Certificates.ClientFiles;
        await shell.RunAsync($"cp {ca} ca.crt; cp {certificate} tls.crt; cp {key} tls.key");
    }

    /// <summary>Writes a key to etcd, and waits until the shadow has it.</summary>
    async Task PutAsync(string key)
    {
        await etcd.RunAsync("put", key, "value");
        await Kubectl.UntilAsync(async () => await GetAsync(key) == "value" ? null : key, GuideCluster.Limit);
    }

    Task<string> GetAsync(string key) =>
        shell.RunAsync($"kubectl storecluster etcdctl orders -- get {key} --consistency=s --print-value-only");

    static Task<JsonElement> UntilAsync(string description, Func<JsonElement, bool> predicate) =>
        StoreClusterFixture.UntilAsync(description, predicate, "orders", Namespace);

    static string Replication(JsonElement status, string field) =>
        status.TryGetProperty("replication", out var link) && link.TryGetProperty(field, out var value)
            ? $"{value}"
            : "";

    static int? Counter(JsonElement status, string name) =>
        Replication(status, "shadow") is { Length: > 0 } shadow
            ? JsonElement.Parse(shadow).GetProperty(name).GetInt32()
            : null;
}
