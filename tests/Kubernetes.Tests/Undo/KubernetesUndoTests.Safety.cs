using System.Text.Json.Nodes;
using Google.Protobuf;
using Grpc.Net.Client;
using Store.Protocol.Etcdserverpb;
using Xunit;

namespace Kubernetes.Tests;

public sealed partial class KubernetesUndoTests
{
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

        var stopped = await RestoreAsync($"-n batch --at {before} --yes --as maps", exitCode: 1);
        Assert.Equal(["create", "failed"], stopped["configmaps/batch/driver"]);
        Assert.Empty(await cluster.RunAsync("kubectl -n batch get configmap driver --ignore-not-found"));
        var statuses = await RestoreAsync($"-n batch --at {before} --yes", exitCode: 1);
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

        var statuses = await RestoreAsync($"-n torn --resource secrets --at {old.ModRevision} --yes");

        Assert.Equal(["replace", "restored"], statuses["secrets/torn/a"]);
        Assert.Empty((await store.RangeAsync(new() { Key = record }, cancellationToken: Cancellation)).Kvs);
    }
}
