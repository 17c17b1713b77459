using System.Net;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Operator.Api;
using Operator.Controller.Informers;
using Operator.Controller.KubernetesApi;
using Xunit;

namespace Operator.Tests;

/// <summary>Verifies the API server behavior that the operator relies on against a real API server.</summary>
[Collection<ControlPlaneTests>]
[Tier2]
public sealed class KubernetesApiTests(ControlPlane plane)
{
    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Apply_is_idempotent_and_removes_omitted_fields_but_keeps_fields_of_other_managers()
    {
        V1Service Rendered(params string[] annotations) =>
            new()
            {
                ApiVersion = "v1",
                Kind = "Service",
                Metadata = new V1ObjectMeta
                {
                    Name = "applied",
                    NamespaceProperty = plane.Namespace,
                    Annotations = annotations.ToDictionary(name => name, _ => "operator"),
                },
                Spec = new V1ServiceSpec
                {
                    Ports =
                    [
                        new V1ServicePort
                        {
                            Name = "client",
                            Port = 2379,
                            Protocol = "TCP",
                        },
                    ],
                    Selector = new Dictionary<string, string> { ["a"] = "b" },
                },
            };

        var first = (await plane.Api.ApplyAsync(Rendered("kept", "dropped"), Cancellation)).Value!;
        var again = (await plane.Api.ApplyAsync(Rendered("kept", "dropped"), Cancellation)).Value!;
        Assert.Equal(first.Metadata.ResourceVersion, again.Metadata.ResourceVersion);
        await plane.Client.CoreV1.PatchNamespacedServiceAsync(
            new V1Patch("""{"metadata":{"annotations":{"user":"set manually"}}}""", V1Patch.PatchType.MergePatch),
            "applied",
            plane.Namespace,
            cancellationToken: Cancellation
        );
        var third = (await plane.Api.ApplyAsync(Rendered("kept"), Cancellation)).Value!;
        Assert.Equal(["kept", "user"], third.Metadata.Annotations.Keys.Order());
    }

    [Fact]
    public async Task A_status_update_does_not_change_the_spec_and_fails_on_a_stale_resource_version()
    {
        var created = await plane.CreateAsync("judged", new StoreClusterSpec { Replicas = 3 });
        var changed = created with
        {
            Spec = created.Spec with { Replicas = 5 },
            Status = new StoreClusterStatus { Phase = "Bootstrapping" },
        };
        var written = (await plane.Api.ReplaceStatusAsync(changed, Cancellation)).Value!;
        Assert.Equal(
            (3, "Bootstrapping", created.Metadata.Generation),
            (written.Spec.Replicas, written.Status!.Phase, written.Metadata.Generation)
        );
        var stale = await plane.Api.ReplaceStatusAsync(
            created with
            {
                Status = new StoreClusterStatus { Phase = "Stale" },
            },
            Cancellation
        );
        Assert.True(stale.Error is { Conflict: true });
    }

    [Fact]
    public async Task The_scale_subresource_writes_replicas_and_reads_the_selector()
    {
        var created = await plane.CreateAsync("scaled", new StoreClusterSpec { Replicas = 3 });
        await plane.Api.ReplaceStatusAsync(
            created with
            {
                Status = new StoreClusterStatus { Replicas = 3, Selector = "storecluster.io/cluster=scaled" },
            },
            Cancellation
        );
        await plane.PatchAsync("scaled", new { spec = new { replicas = 5 } }, "scale");
        Assert.Equal(5, (await plane.ReadAsync("scaled")).Spec.Replicas);
        var scale = (System.Text.Json.JsonElement)
            await plane.Client.CustomObjects.GetNamespacedCustomObjectScaleAsync(
                "storecluster.io",
                "v1beta1",
                plane.Namespace,
                "storeclusters",
                "scaled",
                Cancellation
            );
        Assert.Equal("storecluster.io/cluster=scaled", scale.GetProperty("status").GetProperty("selector").GetString());
    }

    [Fact]
    public async Task A_spec_that_violates_the_schema_is_rejected_with_the_field_name()
    {
        var rejected = await plane.Api.CreateAsync(
            new StoreCluster
            {
                Metadata = new V1ObjectMeta { Name = "forbidden", NamespaceProperty = plane.Namespace },
                Spec = new StoreClusterSpec { Replicas = -3 },
            },
            Cancellation
        );
        Assert.Equal(HttpStatusCode.UnprocessableEntity, rejected.Error!.Status);
        Assert.Contains("spec.replicas", rejected.Error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_reflector_observes_objects_that_other_clients_create_and_delete()
    {
        var store = new ObjectCache<V1ConfigMap>(map => new ObjectKey(
            map.Metadata.NamespaceProperty,
            map.Metadata.Name
        ));
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(Cancellation);
        var reflector = new Reflector<V1ConfigMap>(
            plane.Api,
            plane.Namespace,
            null,
            store,
            _ => { },
            TimeProvider.System,
            NullLogger.Instance
        );
        var running = reflector.RunAsync(stop.Token);
        await reflector.Synced;
        var key = new ObjectKey(plane.Namespace, "followed");
        await plane.Client.CoreV1.CreateNamespacedConfigMapAsync(
            new V1ConfigMap { Metadata = new V1ObjectMeta { Name = "followed" } },
            plane.Namespace,
            cancellationToken: Cancellation
        );
        await Wait.UntilAsync(() => store.Get(key) is not null);
        await plane.Client.CoreV1.DeleteNamespacedConfigMapAsync(
            "followed",
            plane.Namespace,
            cancellationToken: Cancellation
        );
        await Wait.UntilAsync(() => store.Get(key) is null);
        await stop.CancelAsync();
        await running;
    }
}
