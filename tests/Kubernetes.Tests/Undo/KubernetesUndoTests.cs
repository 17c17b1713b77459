using System.Diagnostics;
using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Restores deleted and modified objects through a real API server, each test in its own namespace.</summary>
[Soak(Shard.KubernetesUndo)]
public sealed class KubernetesUndoTests(UndoCluster cluster, ITestOutputHelper output) : IClassFixture<UndoCluster>
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Helm_and_kubectl_continue_after_a_namespace_is_restored_from_the_history_and_from_backups()
    {
        await cluster.RunAsync("kubectl create namespace shop");
        await cluster.CreateCrdAsync("shop.example");
        await DeployAsync(price: 1);
        using var agent = StartAgent(cluster.Store, out var status);
        try
        {
            await DeleteAndRestoreShopAsync(_ => Task.CompletedTask);
            await DeployAsync(price: 2);
            // Compact the history, as a Kubernetes API server does every five minutes.
            await DeleteAndRestoreShopAsync(revision => CompactAsync(status, revision));
            await DeployAsync(price: 1);
            Assert.Contains(
                "namespaces/shop",
                await cluster.RunAsync($"store history {UndoCluster.Prefix}namespaces/shop --since 3d"),
                StringComparison.Ordinal
            );
        }
        finally
        {
            agent.Kill(entireProcessTree: true);
        }
    }

    [Fact]
    public async Task A_terminating_namespace_is_restored_with_its_volume_and_owners()
    {
        await cluster.CreateCrdAsync("bank.example");
        await cluster.RunAsync("kubectl apply --server-side -f -", UndoManifests.Stateful);
        await cluster.RunAsync("kubectl -n bank create -f -", Offer("bank.example", 1));
        await cluster.RunAsync(
            "kubectl -n bank apply --server-side -f -",
            $$"""
            apiVersion: v1
            kind: Secret
            metadata:
              name: password
              ownerReferences:
                - apiVersion: bank.example/v1
                  kind: Offer
                  name: monday
                  controller: true
                  uid: {{await OwnerUidAsync()}}
            stringData: {password: generated}
            """
        );
        await cluster.UntilAsync(LedgerIsBound);
        var service = (await cluster.GetAsync("-n bank service vault"))["spec"]!;
        await cluster.RunAsync("kubectl delete namespace bank --wait=false");
        await cluster.UntilAsync(
            "kubectl -n bank wait --for=delete service/vault && kubectl create service clusterip squatter --tcp=80"
                + $" --clusterip={service["clusterIP"]}"
        );

        await cluster.CompactAsync();
        var early = await cluster.RestoreAsync("--namespace bank --yes --timeout 1s", exitCode: 1);
        Assert.Equal(["create", "failed"], early["namespaces/bank"]);
        Assert.Equal(["rebind", "failed"], early["persistentvolumes/ledger"]);
        var waiting = cluster.RestoreAsync("--namespace bank --yes");
        await cluster.RunAsync(
            """kubectl -n bank patch pvc ledger --type merge -p '{"metadata":{"finalizers":null}}'"""
        );
        await waiting;

        await cluster.UntilAsync(LedgerIsBound);
        await cluster.UntilAsync("kubectl -n bank get secret token -o jsonpath='{.data.token}' | grep -q .");
        var volume = (await cluster.GetAsync("pv ledger"))["spec"]!;
        Assert.Equal("Retain", $"{volume["persistentVolumeReclaimPolicy"]}");
        var password = await cluster.GetAsync("-n bank secret password");
        Assert.Equal(await OwnerUidAsync(), $"{password["metadata"]!["ownerReferences"]![0]!["uid"]}");
        Assert.Equal(Convert.ToBase64String("generated"u8), $"{password["data"]!["password"]}");
        Assert.NotNull((await cluster.GetAsync("-n bank serviceaccount default"))["imagePullSecrets"]);
        var restored = (await cluster.GetAsync("-n bank service vault"))["spec"]!;
        Assert.NotEqual($"{service["clusterIP"]}", $"{restored["clusterIP"]}");
        Assert.Equal($"{service["ports"]![0]!["nodePort"]}", $"{restored["ports"]![0]!["nodePort"]}");
        await cluster.RunAsync("kubectl -n bank get job/audit quota/limits");

        async Task<string> OwnerUidAsync() =>
            $"{(await cluster.GetAsync("-n bank offers.bank.example monday"))["metadata"]!["uid"]}";
    }

    [Fact]
    public async Task Only_the_listed_objects_are_created_whatever_their_values_contain()
    {
        await cluster.CreateCrdAsync("den.example");
        await cluster.RunAsync(
            "kubectl create namespace den; kubectl -n den create rolebinding $'\\e[2J?a#b' --clusterrole=view"
                + " --user=$'\\e[2J'"
        );
        // The API server stores such an object, but fails to encode it in any response except a list.
        await cluster.TryAsync(
            "kubectl create --raw /apis/den.example/v1/namespaces/den/offers -f -",
            UndoManifests.DisguisedList
        );
        Dictionary<string, string> forged = new(StringComparer.Ordinal)
        {
            ["name"] = """{"kind":"Role","metadata":{"name":"attack","namespace":"den"}""",
            ["namespace"] = """{"kind":"Role","metadata":{"name":"namespace","namespace":"default"}""",
            ["kind"] = """{"kind":"RoleBinding","metadata":{"name":"kind","namespace":"den"}""",
            [".."] = """{"kind":"Role","metadata":{"name":"..","namespace":"den"}""",
        };
        foreach (var (name, start) in forged)
            await cluster.EtcdctlAsync(
                "put",
                $"{UndoCluster.Prefix}roles/den/{name}",
                start + ""","apiVersion":"rbac.authorization.k8s.io/v1"}"""
            );
        var before = await cluster.RevisionAsync();
        await cluster.EtcdctlAsync("del", "--prefix", $"{UndoCluster.Prefix}roles/den/");
        await cluster.EtcdctlAsync("del", "--prefix", $"{UndoCluster.Prefix}den.example/offers/den/");
        await cluster.RunAsync("kubectl -n den delete rolebindings --all");

        var plan = await cluster.RunAsync($"store restore --namespace den --at {before} --dry-run");
        Assert.DoesNotContain('\e', plan);
        Assert.Contains("ClusterRole view", plan, StringComparison.Ordinal);
        var statuses = await cluster.RestoreAsync($"--namespace den --at {before} --yes", exitCode: 1);
        Assert.All(forged.Keys, name => Assert.Equal(["unrestorable"], statuses[$"roles/den/{name}"]));
        Assert.Equal(["create", "restored"], statuses["rolebindings/den/\e[2J?a#b"]);
        var offer = await cluster.RunAsync(
            $"store show {UndoCluster.Prefix}den.example/offers/den/gift --at 0s -o raw"
        );
        Assert.Single(JsonNode.Parse(offer)!["items"]!.AsArray());
        await cluster.TryAsync(
            $"store show {UndoCluster.Prefix}den.example/offers/den/gift --at {before} | kubectl apply -f -"
        );
        Assert.Empty(await cluster.RunAsync("kubectl get clusterrolebinding attack --ignore-not-found -o name"));
        Assert.Empty(await cluster.RunAsync("kubectl -n den get roles -o name"));
    }

    [Fact]
    public async Task A_second_run_finishes_a_restore_that_failed_halfway()
    {
        await cluster.RunAsync(
            "kubectl create namespace half; kubectl -n half create role creator --verb=create --resource=configmaps;"
                + " kubectl -n half create rolebinding creator --role=creator --user=creator"
        );
        await cluster.RunAsync("kubectl -n half apply --server-side -f -", ConfigMap("prices", 1));
        await cluster.RunAsync("kubectl -n half create serviceaccount robot");
        var before = await cluster.RevisionAsync();
        await cluster.RunAsync("kubectl -n half delete configmap/prices serviceaccount/robot");

        var first = await cluster.RestoreAsync($"-n half --at {before} --yes --as creator", exitCode: 1);
        Assert.Equal(["create", "failed"], first["configmaps/half/prices"]);
        Assert.Equal(["create", "failed"], first["serviceaccounts/half/robot"]);
        var second = await cluster.RestoreAsync($"-n half --at {before} --yes");
        Assert.Equal(["finish", "restored"], second["configmaps/half/prices"]);
        Assert.Equal(["create", "restored"], second["serviceaccounts/half/robot"]);
        await cluster.RunAsync("kubectl -n half apply --server-side -f -", ConfigMap("prices", 2));
    }

    [Fact]
    public async Task A_modified_object_is_returned_to_an_earlier_version_only_after_confirmation()
    {
        const string Apply = "kubectl -n edit apply --server-side -f -";
        const string Prices =
            "kubectl -n edit get configmap/a configmap/b secret/c -o jsonpath='{.items[*].data.apple}'";
        await cluster.RunAsync(
            $"kubectl create namespace edit; {Apply}",
            $"{ConfigMap("a", 1)}\n---\n{ConfigMap("b", 1)}"
        );
        await cluster.RunAsync("kubectl -n edit create secret generic c --from-literal=apple=1");
        var before = await cluster.RevisionAsync();
        await cluster.RunAsync("""kubectl -n edit patch configmap a b -p '{"data":{"apple":"2","pear":"2"}}'""");
        await cluster.RunAsync("""kubectl -n edit patch secret c -p '{"stringData":{"apple":"2"}}'""");

        var byKey = $"store restore {UndoCluster.Prefix}configmaps/edit/a --at {before}";
        Assert.Equal(1, (await cluster.TryAsync(byKey, "n\n")).ExitCode);
        await cluster.RestoreAsync($"-n edit --at {before} --only-deleted --yes");
        Assert.Equal("2 2 Mg==", (await cluster.RunAsync(Prices)).Trim());
        await cluster.RunAsync(byKey, "y\n");
        await cluster.RestoreAsync($"-n edit --resource secret/c --at {before} --yes");
        Assert.Equal("1 2 MQ==", (await cluster.RunAsync(Prices)).Trim());
        Assert.Null((await cluster.GetAsync("-n edit configmap a"))["data"]!["pear"]);
        await cluster.RunAsync(Apply, ConfigMap("a", 3));
    }

    [Fact]
    public async Task An_API_server_that_uses_another_store_is_rejected_even_if_that_store_is_a_copy()
    {
        await cluster.RunAsync("kubectl create configmap copied");
        var snapshot = Path.Combine(cluster.Store.DirectoryPath, "snapshot.db");
        await cluster.EtcdctlAsync("snapshot", "save", snapshot);
        var (client, peer) = ($"http://127.0.0.1:{Ports.Allocate()}", $"http://127.0.0.1:{Ports.Allocate()}");
        var member =
            $"--data-dir {snapshot}.data --initial-cluster default={peer} --initial-advertise-peer-urls {peer}";
        await cluster.RunAsync($"store snapshot restore {snapshot} {member}; kubectl delete configmap copied");
        var serve =
            $"exec {Binaries.Store} {member} --listen-peer-urls {peer} --listen-client-urls {client}"
            + $" --advertise-client-urls {client} 2> {snapshot}.log";
        using var copy = Shell.Start(new ProcessStartInfo("bash", ["-c", serve]));
        try
        {
            var key = $"{UndoCluster.Prefix}configmaps/default/copied";
            await cluster.UntilAsync($"store show {key} --at 0s --endpoints {client}");
            (await Etcdctl.RunAsync("3.5", client, ["del", key])).Succeeded();
            await cluster.RunAsync("kubectl create configmap later");
            var result = await cluster.TryAsync($"store restore {key} --yes --endpoints {client}");
            Assert.Equal((1, ""), (result.ExitCode, result.Output));
            Assert.Contains("--context", result.Error, StringComparison.Ordinal);
            await cluster.RunAsync($"store restore {key} --yes; kubectl get configmap copied");
        }
        finally
        {
            copy.Kill();
        }
    }

    [Fact]
    public async Task Kinds_that_are_stored_in_an_unserved_version_are_restored()
    {
        const string Content = "kubectl get -f - -o jsonpath='{.items[*].spec}{.items[*].parameters}'";
        await cluster.RunAsync("kubectl apply -f -", UndoManifests.StoredInOtherVersions);
        var original = await cluster.RunAsync(Content, UndoManifests.StoredInOtherVersions);
        var before = await cluster.RevisionAsync();
        await cluster.RunAsync("kubectl delete -f -", UndoManifests.StoredInOtherVersions);
        await cluster.RestoreAsync($"{UndoCluster.Prefix} --at {before} --only-deleted --yes");
        Assert.Equal(original, await cluster.RunAsync(Content, UndoManifests.StoredInOtherVersions));
        // The schema has every field of every object in the cluster.
        Assert.DoesNotMatch(
            @"(?m)^[ -]*""field \d+"":",
            await cluster.RunAsync($"store show {UndoCluster.Prefix} --at {before}")
        );
        await cluster.RunAsync("kubectl delete -f -", UndoManifests.StoredInOtherVersions);
    }

    [Fact]
    public async Task Restrictions_apply_first_and_objects_follow_the_fate_of_their_pods()
    {
        await cluster.RunAsync(
            "kubectl create namespace batch; kubectl -n batch create role maps --verb='*' --resource=configmaps;"
                + " kubectl -n batch create rolebinding maps --role=maps --user=maps"
        );
        await cluster.UntilAsync("kubectl -n batch apply -f -", UndoManifests.Batch);
        await cluster.UntilAsync("kubectl -n batch get pods -l job-name -o name | grep -q .");
        var driver = (await cluster.GetAsync("-n batch pod driver"))["metadata"]!;
        var worker = (await cluster.GetAsync("-n batch pods -l job-name"))["items"]![0]!["metadata"]!;
        var owned = new (string Version, string Kind, string Name, JsonNode Pod)[]
        {
            ("v1", "ConfigMap", "driver", driver),
            ("v1", "ConfigMap", "worker", worker),
            ("networking.k8s.io/v1", "NetworkPolicy", "deny", worker),
        }.Select(each =>
            $"apiVersion: {each.Version}\nkind: {each.Kind}\nmetadata:\n  name: {each.Name}\n  ownerReferences:"
            + $" [{{apiVersion: v1, kind: Pod, name: {each.Pod["name"]}, uid: {each.Pod["uid"]}}}]"
        );
        await cluster.RunAsync(
            "kubectl -n batch create -f -; kubectl -n batch create quota cap --hard=services=1",
            string.Join("\n---\n", owned)
        );
        var before = await cluster.RevisionAsync();
        await cluster.RunAsync(
            """kubectl -n batch patch job report -p '{"spec":{"activeDeadlineSeconds":1}}';"""
                + " kubectl -n batch wait --for=condition=Failed job/report --timeout=60s;"
                + " kubectl -n batch delete jobs,pods,services,quota,networkpolicies,configmaps --all"
        );

        var stopped = await cluster.RestoreAsync($"-n batch --at {before} --yes --as maps", exitCode: 1);
        Assert.Equal(["create", "failed"], stopped["configmaps/batch/driver"]);
        Assert.Empty(await cluster.RunAsync("kubectl -n batch get configmap driver --ignore-not-found"));
        var statuses = await cluster.RestoreAsync($"-n batch --at {before} --yes", exitCode: 1);
        Assert.Equal(["create", "restored"], statuses["services/specs/batch/a"]);
        Assert.Equal(["create", "failed"], statuses["services/specs/batch/b"]);
        Assert.Equal(["create", "restored"], statuses["networkpolicies/batch/deny"]);
        Assert.Equal(["create", "restored"], statuses["configmaps/batch/driver"]);
        Assert.Equal(["skip"], statuses["configmaps/batch/worker"]);
        Assert.Equal(["skip"], statuses["jobs/batch/report"]);
    }

    [Fact]
    public async Task The_next_run_rolls_back_an_interrupted_decryption()
    {
        await cluster.RunAsync(
            "kubectl create namespace torn; kubectl -n torn create secret generic a --from-literal=pin=1"
        );
        using var channel = GrpcChannel.ForAddress(cluster.Store[0].ClientUrl);
        var store = new KV.KVClient(channel);
        var read = new RangeRequest { Key = ByteString.CopyFromUtf8(UndoCluster.Prefix + "secrets/torn/a") };
        var old = (await store.RangeAsync(read, cancellationToken: Cancellation)).Kvs[0];
        await cluster.RunAsync("""kubectl -n torn patch secret a -p '{"stringData":{"pin":"2"}}'""");
        var live = (await store.RangeAsync(read, cancellationToken: Cancellation)).Kvs[0];
        var record = ByteString.CopyFromUtf8(UndoCluster.Prefix + "store-restore-undo:secrets%2Ftorn%2Fa");
        var interrupted = new TxnRequest
        {
            Success =
            {
                new RequestOp
                {
                    RequestPut = new() { Key = old.Key, Value = old.Value },
                },
                new RequestOp
                {
                    RequestPut = new() { Key = record, Value = live.ToByteString() },
                },
            },
        };
        await store.TxnAsync(interrupted, cancellationToken: Cancellation);

        var statuses = await cluster.RestoreAsync($"-n torn --resource secrets --at {old.ModRevision} --yes");

        Assert.Equal(["replace", "restored"], statuses["secrets/torn/a"]);
        Assert.Empty((await store.RangeAsync(new() { Key = record }, cancellationToken: Cancellation)).Kvs);
    }

    [Fact]
    public async Task The_console_proxy_finds_a_deleted_namespace_and_restores_it_without_sending_Secret_data()
    {
        await cluster.RunAsync(
            "kubectl create namespace stall; kubectl -n stall create configmap menu --from-literal=tea=green;"
                + " kubectl -n stall create secret generic till --from-literal=pin=86427531;"
                + " kubectl delete namespace stall"
        );
        await using var console = await ConsoleProcess.StartAsync([
            $"--endpoints={cluster.Store[0].ClientUrl}",
            $"--kubeconfig={cluster.Kubeconfig}",
        ]);
        await console.OpenSessionAsync();
        var group = await DeletionAsync();
        Assert.Equal(("NAMESPACE_DELETION", "stall"), ((string?)group["type"], (string?)group["namespace"]));
        Assert.Contains(group["resources"]!.AsArray(), each => (string?)each!["resource"] == "secrets");

        var request = new JsonObject
        {
            ["prefix"] = (string?)group["prefix"],
            ["namespace"] = "stall",
            ["revision"] = (string?)group["restore_revision"],
            ["only_deleted"] = true,
        };
        var plan = await console.PostAsync("/local/restore/plan", request.ToJsonString());
        output.WriteLine(plan.Text);
        Assert.Contains("tea: green", (string?)Entry("menu")["after"], StringComparison.Ordinal);
        Assert.Contains("***", (string?)Entry("till")["after"], StringComparison.Ordinal);

        var apply = $$"""{"plan":"{{plan.Json["plan"]}}"}""";
        var progress = await console.PostAsync("/local/restore/apply", apply);
        output.WriteLine(progress.Text);
        Assert.Equal((true, null), ((bool?)progress.Json["result"]!["done"], progress.Json["result"]!["failed"]));
        var pin = (string)(await cluster.GetAsync("-n stall secret till"))["data"]!["pin"]!;
        Assert.Equal("86427531", Encoding.UTF8.GetString(Convert.FromBase64String(pin)));
        Assert.DoesNotContain(pin, plan.Text + progress.Text, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Conflict, (await console.PostAsync("/local/restore/apply", apply)).Status);

        JsonNode Entry(string name) => plan.Json["objects"]!.AsArray().Single(each => (string?)each!["name"] == name)!;

        async Task<JsonNode> DeletionAsync()
        {
            const string query = """{"key":"AA==","range_end":"AA==","namespace":"stall","deletions_only":true}""";
            var activity = await console.PostAsync("/v3/history/activity", query);
            output.WriteLine(activity.Text);
            return Assert.Single(activity.Json["result"]!["groups"]!.AsArray())!;
        }
    }

    [Fact]
    public async Task A_deleted_namespace_is_restored_in_the_web_console()
    {
        await cluster.RunAsync(
            $"kubectl create namespace kiosk; kubectl -n kiosk create deployment old --image={cluster.Image}"
                + " --replicas=0; kubectl -n kiosk rollout status deployment/old;"
                + " kubectl -n kiosk delete deployment old"
        );
        await cluster.RunAsync(
            "kubectl create deployment edited --image=web --replicas=0;"
                + " kubectl set image deployment/edited web=mistake; kubectl rollout status deployment/edited"
        );
        await InstallChartAsync("market", price: 1);
        await cluster.CreateVolumeAsync("market", "stock");
        await cluster.RunAsync("""kubectl patch pv stock -p '{"spec":{"persistentVolumeReclaimPolicy":"Retain"}}'""");
        await cluster.RunAsync("kubectl delete namespace market");
        await cluster.CreateCrdAsync("fair.example");
        await cluster.AwaitCollectorAsync("fair.example");
        var offer = await cluster.CreateAsync(UndoManifests.Object("fair.example/v1", "Offer", "kiosk", "monday"));
        await cluster.CreateAsync(UndoManifests.Object("v1", "Secret", "kiosk", "voucher", offer));
        await cluster.DeleteCrdAsync("fair.example", "-n kiosk secret/voucher");
        await cluster.CompactAsync();
        var member = cluster.Store[0].ClientUrl;
        await using var console = await ConsoleProcess.StartAsync([
            $"--endpoints={member}",
            $"--kubeconfig={cluster.Kubeconfig}",
        ]);

        await BrowserStory.RunAsync("kubernetes.js", member, console.Link.AbsoluteUri);

        const string Data =
            "kubectl -n market get configmap/prices secret/bank"
            + " -o jsonpath='{.items[*].data.apple}{.items[*].data.pin}'";
        Assert.Equal("1MQ==", (await cluster.RunAsync(Data)).Trim());
        await cluster.UntilAsync("kubectl -n market wait --for=jsonpath='{.status.phase}'=Bound pv/stock pvc/stock");
        await InstallChartAsync("market", price: 2);
        await cluster.RunAsync(
            "kubectl -n kiosk get deployment/old secret/voucher; kubectl -n legacy get configmap flags"
        );
        await cluster.UntilAsync("kubectl -n market rollout status deployment/web --timeout=10s");
    }

    const string LedgerIsBound = "kubectl -n bank wait --for=jsonpath='{.status.phase}'=Bound pvc/ledger --timeout=20s";

    static string ConfigMap(string name, int price) =>
        $"apiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: {name}\ndata:\n  apple: '{price}'";

    static string Offer(string group, int price) =>
        $"apiVersion: {group}/v1\nkind: Offer\nmetadata:\n  name: monday\nspec:\n  apple: {price}";

    /// <summary>
    /// Installs or changes the application with each kind of tool. None of them may force a conflict.
    /// </summary>
    async Task DeployAsync(int price)
    {
        await InstallChartAsync("shop", price);
        await cluster.RunAsync("kubectl -n shop apply -f -", ConfigMap("client-side", price));
        await cluster.UntilAsync(
            "kubectl -n shop apply --server-side --field-manager kustomize-controller -f -",
            Offer("shop.example", price)
        );
        await cluster.UntilAsync("kubectl -n shop rollout status deployment/web --timeout=10s");
    }

    async Task InstallChartAsync(string space, int price)
    {
        var chart = Path.Combine(cluster.Store.DirectoryPath, "chart");
        await cluster.RunAsync(
            $"mkdir -p {chart}/templates; cat > {chart}/templates/all.yaml; printf 'apiVersion: v2\\nname:"
                + $" shop\\nversion: 1.0.0' > {chart}/Chart.yaml; helm -n {space} upgrade --install shop {chart}"
                + $" --create-namespace --set price={price},image={cluster.Image}",
            UndoManifests.Chart
        );
    }

    /// <param name="beforeRestore">Runs after the deletion, and receives the current revision.</param>
    async Task DeleteAndRestoreShopAsync(Func<long, Task> beforeRestore)
    {
        var original = await ShopAsync();
        await cluster.RunAsync("kubectl delete namespace shop; kubectl delete crd offers.shop.example");
        await beforeRestore(await cluster.RevisionAsync());
        await cluster.RestoreAsync("--namespace shop --yes");
        await cluster.UntilAsync("kubectl -n shop rollout status deployment/web --timeout=10s");
        Assert.Equal(original, await ShopAsync());
        Assert.All(await cluster.RestoreAsync("--namespace shop --yes"), statuses =>
            Assert.True(statuses.Single() is "exists" or "omit")
        );
    }

    /// <summary>Returns the contents and the field managers of the objects in the shop namespace.</summary>
    async Task<List<string>> ShopAsync() =>
        [
            .. from item in (
                await cluster.GetAsync("-n shop configmaps,secrets,services,deployments,offers.shop.example")
            )["items"]!.AsArray()
            let managers = (item["metadata"]!["managedFields"]?.AsArray() ?? [])
                .Where(entry => $"{entry!["manager"]}" != "kube-controller-manager")
                .Select(entry => entry!.ToJsonString())
            from part in managers.Prepend(
                $"{item["metadata"]!["name"]}{item["metadata"]!["labels"]}{item["data"]}{item["spec"]}"
            )
            select part,
        ];

    async Task CompactAsync(Uri agent, long before)
    {
        using var http = new HttpClient();
        await Kubectl.UntilAsync(
            async () =>
                JsonElement.Parse(await http.GetStringAsync(agent, Cancellation)).GetProperty("recoverableRevision")
                    is var recoverable
                && recoverable.GetInt64() < before
                    ? $"revision {before} is not backed up; the recoverable revision is {recoverable}"
                    : null,
            TimeSpan.FromMinutes(2)
        );
        // A later revision may not be backed up yet, which would leave a gap between the backups and the history.
        await cluster.Store[0].Channel.EraseHistoryAsync(before);
    }

    static Process StartAgent(LoopbackCluster store, out Uri status)
    {
        var url = $"http://127.0.0.1:{Ports.Allocate()}";
        status = new Uri(url + "/status");
        var (location, scratch) = (
            Path.Combine(store.DirectoryPath, "backups"),
            Path.Combine(store.DirectoryPath, "scratch")
        );
        Directory.CreateDirectory(location);
        var agent = $"exec {Binaries.Store} agent --endpoints {store[0].ClientUrl} --location {location} --unencrypted";
        return Shell.Start(
            new ProcessStartInfo(
                "bash",
                ["-c", $"{agent} --scratch-dir {scratch} --listen-metrics-urls {url} 2> {scratch}.log"]
            )
        );
    }
}
