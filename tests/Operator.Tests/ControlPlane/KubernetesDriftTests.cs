using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.KubernetesApi;
using Operator.Core.Bootstrap;
using Operator.Core.Model;
using Operator.Core.Monitoring;
using Operator.Core.Tls;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that the operator process reverts manual edits on a real API server. No pods run, so the tests write the
/// status of a bootstrapped cluster themselves.
/// </summary>
[Collection<ControlPlaneTests>]
[Tier2]
[AlsoInSoak(Shard.OperatorApi)]
public sealed partial class KubernetesDriftTests(ControlPlane plane, ITestOutputHelper output)
{
    const string Unschedulable = """ "podTemplate": {"spec": {"nodeSelector": {"kubernetes.io/hostname": "none"}}} """;

    /// <summary>The fields that could not be edited, because the API server rejected or ignored every change.</summary>
    readonly List<string> unchanged = [];

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    [Soak(Shard.OperatorApi)]
    public async Task Edits_to_the_mutable_fields_of_every_child_object_are_reverted()
    {
        foreach (var file in new[] { "certificates.yaml", "podmonitors.yaml" })
            await plane.InstallCrdAsync(
                await File.ReadAllTextAsync(
                    Repository.At("tests", "Operator.Tests", "ControlPlane", file),
                    Cancellation
                )
            );
        await using (new OperatorProcess("one", plane.Namespace))
        {
            await CreateAsync(
                "issued",
                """ "tls": {"client": {"issuer": {"certManager": {"issuerRef": {"name": "ca"}}}}} """
            );
            await CreateAsync("edited", """ "monitoring": {"mode": "PodMonitor"}, "services": {"members": {}} """);
            await UntilAsync<V1Service>("edited-1-client");
            await PatchAsync<V1Service>(
                "edited-1-client/status",
                """{"status": {"loadBalancer": {"ingress": [{"ip": "203.0.113.7"}]}}}"""
            );
            await BootstrapAsync("edited");
            await UntilAsync<ManagedCertificate>(SecretNames.Applications("issued"));
            var kinds = new[]
            {
                await EditAllAsync<V1Service>("edited"),
                await EditAllAsync<V1NetworkPolicy>("edited"),
                await EditAllAsync<V1PodDisruptionBudget>("edited"),
                await EditAllAsync<PodMonitor>("edited"),
                await EditAllAsync<ManagedCertificate>("issued"),
                await EditAllAsync<V1Secret>("edited"),
                await EditAllAsync<V1PersistentVolumeClaim>("edited"),
                await EditAllAsync<V1Pod>("edited"),
                await EditAllAsync<V1StatefulSet>("edited"),
            };
            Assert.All(kinds, reverted => Assert.True(reverted > 0));
            await AddFieldsAsync();
        }

        var events = await plane.Client.EventsV1.ListNamespacedEventAsync(
            plane.Namespace,
            cancellationToken: Cancellation
        );
        Assert.Contains(events.Items, item =>
            item is { Reason: "DriftCorrected", Note: { } note }
            && note.StartsWith("Service edited:", StringComparison.Ordinal)
            && note.EndsWith(" spec.selector.extra", StringComparison.Ordinal)
        );
        await DeleteAsync("issued");
        await DeleteAsync("edited");
        var untested = unchanged.FindAll(field => !Immutable().IsMatch(field));
        Assert.True(untested is [], $"the API server accepted no edit of these fields: {string.Join(' ', untested)}");
    }

    [Fact]
    [Soak(Shard.OperatorApi)]
    public async Task A_pod_is_replaced_if_its_template_was_edited_or_its_StatefulSet_is_restarted()
    {
        await using var process = new OperatorProcess("one", plane.Namespace);
        await CreateAsync("rolled", """ "paused": false """);
        var first = await UntilAsync<V1Pod>("rolled-1-0");
        await PatchAsync<StoreCluster>("rolled", """{"spec": {"paused": true}}""");
        await Wait.UntilAsync(
            async () => (await plane.ReadAsync("rolled")).Status?.Phase == "Paused",
            ControlPlane.Timeout,
            "the cluster is paused"
        );
        await PatchAsync<V1StatefulSet>(
            "rolled-1",
            """[{"op": "replace", "path": "/spec/template/spec/containers/0/image", "value": "other"}]"""
        );
        await UntilAsync<V1StatefulSet>("rolled-1", set => set.Status.ObservedGeneration == set.Metadata.Generation);
        await plane.Client.CoreV1.DeleteNamespacedPodAsync(
            first.Name(),
            plane.Namespace,
            cancellationToken: Cancellation
        );
        await UntilAsync<V1Pod>(first.Name(), pod => pod.Spec.Containers[0].Image == "other");

        await PatchAsync<StoreCluster>("rolled", """{"spec": {"paused": false}}""");
        await UntilAsync<V1Pod>(first.Name(), pod => pod.Spec.Containers[0].Image == first.Spec.Containers[0].Image);

        await PatchAsync<V1StatefulSet>(
            "rolled-1",
            """{"spec": {"template": {"metadata": {"annotations": {"kubectl.kubernetes.io/restartedAt": "now"}}}}}"""
        );
        await UntilAsync<V1Pod>(first.Name(), pod => pod.GetAnnotation(Annotations.RestartedAt) == "now");
        await DeleteAsync("rolled");
    }

    async Task AddFieldsAsync()
    {
        static string Add(string path, string value) =>
            $$"""[{"op": "add", "path": "/spec/{{path}}", "value": {{value}}}]""";
        var service = Edits<V1Service>("edited", "edited");
        await service.ApplyAsync(Add("selector/extra", "\"x\""));
        await service.ApplyAsync(Add("externalIPs", """["203.0.113.9"]"""));
        await service.ApplyAsync(Add("ports/-", """{"name": "peer", "port": 2380}"""));
        await service.ApplyAsync("""{"spec": {"type": "ExternalName", "externalName": "example.com"}}""");
        var policy = Edits<V1NetworkPolicy>("edited", "edited");
        await policy.ApplyAsync(Add("ingress/-", "{}"));
        await policy.ApplyAsync(Add("ingress/0/from/-", """{"namespaceSelector": {}}"""));
        await policy.ApplyAsync(Add("podSelector/matchExpressions", """[{"key": "x", "operator": "Exists"}]"""));
        await Edits<V1PodDisruptionBudget>("edited", "edited")
            .ApplyAsync("""{"spec": {"minAvailable": null, "maxUnavailable": 3}}""");
        await Edits<PodMonitor>("edited", "edited").ApplyAsync(Add("namespaceSelector", """{"any": true}"""));
        await Edits<ManagedCertificate>("issued", SecretNames.Applications("issued")).ApplyAsync(Add("isCA", "true"));
        var set = Edits<V1StatefulSet>("edited", "edited-1");
        await set.ApplyAsync(Add("template/spec/containers/0/args/-", "\"--force-new-cluster\""));
        await set.ApplyAsync(Add("template/spec/containers/-", """{"name": "extra", "image": "extra"}"""));
        await set.ApplyAsync(Add("template/spec/hostPID", "true"));
        await set.ApplyAsync(Add("minReadySeconds", "5"));
    }

    /// <summary>
    /// Edits the fields of the cluster's objects of one kind, and returns the number of edits that were reverted.
    /// </summary>
    async Task<int> EditAllAsync<T>(string cluster)
        where T : class, IKubernetesObject<V1ObjectMeta>
    {
        var selector = $"{Labels.ManagedByOperator},{Labels.Cluster}={cluster}";
        var reverted = 0;
        foreach (var item in (await plane.Api.ListAsync<T>(plane.Namespace, selector, null, Cancellation)).Value!.Items)
        {
            var edits = Edits<T>(cluster, item.Name());
            var stopwatch = Stopwatch.StartNew();
            unchanged.AddRange((await edits.EditFieldsAsync()).Select(field => item.Name() + field));
            output.WriteLine(
                $"{typeof(T).Name} {item.Name()}: {edits.RevertedCount} edits reverted in {stopwatch.Elapsed}"
            );
            reverted += edits.RevertedCount;
        }

        return reverted;
    }

    /// <summary>
    /// Returns an editor for one object. If the operator does not watch the object's kind, the editor also updates the
    /// StoreCluster to trigger a reconcile.
    /// </summary>
    ManualEdits Edits<T>(string cluster, string name) =>
        new(plane, ResourceKind.Of<T>().Path(plane.Namespace, name), () =>
            typeof(T).Name is nameof(V1Secret) or nameof(PodMonitor) or nameof(ManagedCertificate)
                ? PatchAsync<StoreCluster>(
                    cluster,
                    $$"""{"metadata": {"annotations": {"touched": "{{Guid.NewGuid()}}"} } }"""
                )
                : Task.CompletedTask
        );

    /// <summary>
    /// Detects unnecessary work with the operator's step counter metric, which counts every write to a child object and
    /// every dry run.
    /// </summary>
    [Fact]
    public async Task A_restarted_operator_does_not_treat_Kubernetes_defaults_as_drift()
    {
        await using (new OperatorProcess("one", plane.Namespace))
        {
            await CreateAsync("rested", """ "paused": false """);
            await BootstrapAsync("rested");
            await UntilAsync<StoreCluster>("rested", cluster =>
                cluster.Status!.Blocked is [var only] && only.Reason == Reason.NoQuorum
            );
        }

        await using var process = new OperatorProcess("one", plane.Namespace);
        using var http = new HttpClient();
        var metrics = "";
        await Wait.UntilAsync(
            async () =>
            {
                await PatchAsync<StoreCluster>(
                    "rested",
                    $$"""{"metadata": {"annotations": {"touched": "{{Guid.NewGuid()}}"} } }"""
                );
                try
                {
                    metrics = await http.GetStringAsync(
                        new Uri($"http://127.0.0.1:{process.MetricsPort}/metrics"),
                        Cancellation
                    );
                }
                catch (HttpRequestException)
                {
                    return false;
                }

                return Reconciles()
                        .Matches(metrics)
                        .Sum(match => int.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture)) >= 10;
            },
            ControlPlane.Timeout,
            "the operator has reconciled several times"
        );
        Assert.Contains("method=\"GET\"", metrics, StringComparison.Ordinal);
        output.WriteLine(
            string.Join(
                '\n',
                metrics.Split('\n').Where(line => line.Contains("requests_total", StringComparison.Ordinal))
            )
        );
        Assert.False(metrics.Contains("storeoperator_steps_total{", StringComparison.Ordinal), process.Log);
        await DeleteAsync("rested");
    }

    async Task BootstrapAsync(string cluster)
    {
        await UntilAsync<V1Pod>($"{cluster}-1-0");
        var status = (await plane.ReadAsync(cluster)).Status!;
        var bootstrapped = new RecordBootstrapped("cafe").Record(status, DateTime.UtcNow);
        var patch = new JsonObject
        {
            ["op"] = "replace",
            ["path"] = "/status",
            ["value"] = JsonNode.Parse(KubernetesJson.Serialize(bootstrapped)),
        };
        await PatchAsync<StoreCluster>($"{cluster}/status", $"[{patch}]");
        await UntilAsync<V1PodDisruptionBudget>(cluster);
    }

    async Task<T> UntilAsync<T>(string name, Func<T, bool>? condition = null)
        where T : class
    {
        T? item = null;
        await Wait.UntilAsync(
            async () =>
                (item = (await plane.Api.GetAsync<T>(new ObjectKey(plane.Namespace, name), Cancellation)).Value)
                    is not null
                && condition?.Invoke(item) != false,
            TimeSpan.FromSeconds(60),
            $"{typeof(T).Name} {name} is in the expected state"
        );
        return item!;
    }

    async Task CreateAsync(string name, string fields) =>
        await plane.CreateAsync(
            name,
            KubernetesJson.Deserialize<StoreClusterSpec>($$"""{"replicas": 1, {{Unschedulable}}, {{fields}}}""")
        );

    async Task DeleteAsync(string name) =>
        Assert.Null(
            await plane.Api.DeleteAsync<StoreCluster>(
                new ObjectKey(plane.Namespace, name),
                (await plane.ReadAsync(name)).Uid(),
                Cancellation
            )
        );

    async Task PatchAsync<T>(string name, string patch) =>
        Assert.NotNull(
            await ManualEdits.SendAsync(plane, ResourceKind.Of<T>().Path(plane.Namespace, name), JsonNode.Parse(patch))
        );

    /// <summary>Matches the fields that Kubernetes does not allow to be changed individually.</summary>
    [GeneratedRegex(
        "-peers/spec/type$|-1/spec/(selector/matchLabels|volumeClaimTemplates|serviceName|podManagementPolicy)"
            + "|/template/metadata/labels/storecluster.io~1member$|/(restartPolicy|successThreshold|apiVersion)$"
            + "|/(volumes|volumeMounts)/[0-9]+/name$"
    )]
    private static partial Regex Immutable();

    [GeneratedRegex(@"^controller_runtime_reconcile_total\S* (\d+)", RegexOptions.Multiline)]
    private static partial Regex Reconciles();
}
