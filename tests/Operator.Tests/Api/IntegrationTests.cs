using System.Reflection;
using System.Text.Json.Serialization;
using k8s.Models;
using Xunit;

namespace Operator.Tests;

/// <summary>Verifies that the files in operator/integrations stay in sync with the schema.</summary>
public sealed class IntegrationTests
{
    /// <summary>
    /// The Kubernetes types that a pod uses to reference other objects. Each type is mapped to the field that contains
    /// the name of the referenced object.
    /// </summary>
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
    public void The_Kustomize_configuration_lists_every_field_that_references_another_object()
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

    /// <summary>
    /// The pod template needs a separate check, because the CRD schema does not describe the fields of containers and
    /// volumes.
    /// </summary>
    [Fact]
    public void The_Kustomize_configuration_lists_every_reference_in_the_pod_template()
    {
        var text = File.ReadAllText(Repository.At("operator", "integrations", "kustomize.yaml"));
        var references = ReferencePaths(typeof(V1Container), "containers")
            .Concat(ReferencePaths(typeof(V1Container), "initContainers"))
            .Concat(ReferencePaths(typeof(V1Volume), "volumes"))
            .Append("serviceAccountName")
            .Select(reference => $"kind: StoreCluster, path: spec/podTemplate/spec/{reference} ");
        Assert.Empty(references.Where(reference => !text.Contains(reference, StringComparison.Ordinal)));

        static IEnumerable<string> ReferencePaths(Type type, string path) =>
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
                        : ReferencePaths(field.Type, $"{path}/{field.Name}")
                );
    }

    [Theory]
    [InlineData("argo-cd-health.lua", "observedGeneration", "Stalled", "Reconciling", "AwaitingConfirmation")]
    [InlineData("kube-state-metrics.yaml", "readyReplicas", "conditions", "replicas", "phase", "clusterRef")]
    public void The_names_that_the_integrations_read_exist_in_the_CRDs(string file, params string[] names)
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
