using System.Reflection;
using System.Text.Json.Serialization;
using k8s.Models;
using Xunit;

namespace Operator.Tests;

/// <summary>The files in operator/integrations keep up with the schema.</summary>
public sealed class IntegrationTests
{
    /// <summary>What a pod refers to other objects by, and the field that has their name.</summary>
    static readonly Dictionary<Type, string> PodReferences = new()
    {
        [typeof(V1ConfigMapEnvSource)] = "name",
        [typeof(V1ConfigMapKeySelector)] = "name",
        [typeof(V1ConfigMapProjection)] = "name",
        [typeof(V1ConfigMapVolumeSource)] = "name",
        [typeof(V1PersistentVolumeClaimVolumeSource)] = "claimName",
        [typeof(V1SecretEnvSource)] = "name",
        [typeof(V1SecretKeySelector)] = "name",
        [typeof(V1SecretProjection)] = "name",
        [typeof(V1SecretVolumeSource)] = "secretName",
    };

    [Fact]
    public void Kustomize_knows_every_field_that_names_another_object()
    {
        var text = File.ReadAllText(Repository.At("operator", "integrations", "kustomize.yaml"));
        var references = SpecField
            .Leaves.Where(field => field.Path.Count > 1 && field.Path[^1] is "name" or "claimName")
            .Where(field =>
                field.Path[^1] == "claimName"
                || (field.Path[^2].EndsWith("Ref", StringComparison.Ordinal) && field.Path[^2] != "issuerRef")
            )
            .Select(field => $"kind: StoreCluster, path: spec/{string.Join('/', field.Path)} ");
        Assert.Empty(references.Where(reference => !text.Contains(reference, StringComparison.Ordinal)));
    }

    /// <summary>Containers and volumes are Kubernetes' own, and our schema says nothing of what is in them.</summary>
    [Fact]
    public void Kustomize_knows_what_the_pods_refer_to()
    {
        var text = File.ReadAllText(Repository.At("operator", "integrations", "kustomize.yaml"));
        var references = Below(typeof(V1Container), "containers")
            .Concat(Below(typeof(V1Container), "initContainers"))
            .Concat(Below(typeof(V1Volume), "volumes"))
            .Append("serviceAccountName")
            .Select(reference => $"kind: StoreCluster, path: spec/podTemplate/spec/{reference} ");
        Assert.Empty(references.Where(reference => !text.Contains(reference, StringComparison.Ordinal)));

        static IEnumerable<string> Below(Type type, string path) =>
            type.GetProperties()
                .Select(property =>
                    (
                        property.GetCustomAttribute<JsonPropertyNameAttribute>()?.Name,
                        Type: property.PropertyType.IsGenericType
                            ? property.PropertyType.GetGenericArguments()[^1]
                            : property.PropertyType
                    )
                )
                .Where(field => field.Name is not null && field.Type.Namespace == typeof(V1Container).Namespace)
                .SelectMany(field =>
                    PodReferences.TryGetValue(field.Type, out var name)
                        ? [$"{path}/{field.Name}/{name}"]
                        : Below(field.Type, $"{path}/{field.Name}")
                );
    }

    [Theory]
    [InlineData("argo-cd-health.lua", "observedGeneration", "Stalled", "Reconciling", "AwaitingConfirmation")]
    [InlineData("kube-state-metrics.yaml", "readyReplicas", "conditions", "replicas", "phase", "clusterRef")]
    public void What_they_read_is_in_a_status(string file, params string[] names)
    {
        var (text, crds) = (
            File.ReadAllText(Repository.At("operator", "integrations", file)),
            string.Concat(Controller.Crds.CrdFiles.All.Select(crd => crd.Yaml))
        );
        Assert.All(names, name =>
        {
            Assert.Contains(name, text, StringComparison.Ordinal);
            Assert.Contains(name, crds, StringComparison.Ordinal);
        });
    }
}
