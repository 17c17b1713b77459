using System.Text.Json;
using k8s;
using k8s.Models;
using Operator.Api;
using Operator.Controller.Crds;
using Operator.Core;
using Operator.Core.Model;
using Operator.Core.Status;
using Xunit;

namespace Operator.Tests;

public sealed class CrdTests
{
    [Theory]
    [InlineData("crds")]
    [InlineData("charts/store-operator/crd-bases")]
    public void The_committed_CRDs_match_the_generated_CRDs(string directory)
    {
        Assert.Equal(
            Controller.Crds.CrdFiles.All.Select(file => file.Name).Order(),
            Directory.GetFiles(Repository.At(directory), "*.yaml").Select(path => Path.GetFileName(path)!).Order()
        );
        foreach (var (name, yaml) in Controller.Crds.CrdFiles.All)
        {
            Assert.True(
                File.ReadAllText(Repository.At(directory, name)) == yaml,
                $"{directory}/{name} is out of date: run `dotnet run --project operator/Operator.Controller -- crds"
                    + $" crds charts/store-operator/crd-bases`"
            );
        }
    }

    [Fact]
    public void The_Kubernetes_client_models_deserialize_every_field_of_the_CRD()
    {
        var crd = Load();
        var version = crd.Spec.Versions[0];
        Assert.Equal(["v1beta1"], crd.Spec.Versions.Select(one => one.Name));
        Assert.Equal("storeclusters.storecluster.io", crd.Metadata.Name);
        Assert.Equal(["store"], crd.Spec.Names.ShortNames);
        Assert.NotNull(version.Subresources.Status);
        Assert.Equal(".status.selector", version.Subresources.Scale.LabelSelectorPath);
        Assert.Equal(
            [1, 3, 5, 7],
            version
                .Schema.OpenAPIV3Schema.Properties["spec"]
                .Properties["replicas"]
                .EnumProperty.Select(value => int.Parse(value.ToString()!))
        );
    }

    [Fact]
    public void Every_field_has_a_description_and_a_type()
    {
        Visit("", Load().Spec.Versions[0].Schema.OpenAPIV3Schema);

        static void Visit(string path, V1JSONSchemaProps schema)
        {
            Assert.True(schema.Type is not null || schema.XKubernetesIntOrString == true, $"{path} has no type");
            if (path == "spec.podTemplate.spec.")
                return;
            foreach (var (name, property) in schema.Properties ?? new Dictionary<string, V1JSONSchemaProps>())
            {
                Assert.True(
                    path + name == "metadata" || !string.IsNullOrWhiteSpace(property.Description),
                    $"{path}{name} has no description"
                );
                Visit($"{path}{name}.", property);
            }

            if (schema.Items is JsonElement)
                Assert.Fail("items was not deserialized");
        }
    }

    /// <summary>kubectl apply stores the object as JSON in an annotation, which is limited to 256 KiB.</summary>
    [Fact]
    public void The_CRD_fits_in_the_annotation_that_client_side_apply_writes() =>
        Assert.InRange(CrdBuilder.Build(typeof(StoreCluster)).ToJsonString().Length, 1, 240 << 10);

    /// <summary>
    /// Users who rely on <c>kubectl explain</c> to write a manifest need to see the format of each value.
    /// </summary>
    [Fact]
    public void Every_field_documents_an_example_a_default_or_its_allowed_values() =>
        Assert.Empty(
            SpecField
                .Leaves.Where(field =>
                    (string?)field.Schema["type"] != "boolean"
                    && field.Schema["enum"] is null
                    && !ExampleMarkers.Any(word =>
                        ((string)field.Schema["description"]!).Contains(word, StringComparison.Ordinal)
                    )
                )
                .Select(field => field.Name)
        );

    static readonly string[] ExampleMarkers = ["such as", "Example:", "Default:", "If omitted"];

    [Fact]
    public void Field_descriptions_list_allowed_values_and_defaults()
    {
        var descriptions = SpecField.All.ToDictionary(
            field => field.Name,
            field => (string)field.Schema["description"]!
        );
        Assert.EndsWith("One of: 1, 3, 5, 7. Default: 3.", descriptions["spec.replicas"], StringComparison.Ordinal);
        Assert.EndsWith(
            "One of: ClusterIP, NodePort, LoadBalancer. Default: ClusterIP.",
            descriptions["spec.services.client.type"],
            StringComparison.Ordinal
        );
        Assert.All(SpecField.Leaves.Where(field => field.Schema["enum"] is not null), field =>
            Assert.Contains(" One of: ", descriptions[field.Name], StringComparison.Ordinal)
        );
    }

    public static TheoryData<string> Samples =>
        [
            .. Directory
                .GetFiles(Repository.At("crds", "examples"), "*.yaml")
                .Where(path => File.ReadAllText(path).Contains(ClusterKindLine, StringComparison.Ordinal))
                .Select(path => Path.GetFileName(path)),
        ];

    const string ClusterKindLine = "kind: StoreCluster\n";

    [Theory]
    [MemberData(nameof(Samples))]
    public void The_example_manifests_deserialize_and_pass_validation(string file)
    {
        var text = File.ReadAllText(Repository.At("crds", "examples", file))
            .Split("---\n")
            .Single(document => document.Contains(ClusterKindLine, StringComparison.Ordinal));
        var sample = Yaml.Read<StoreCluster>(text);
        Assert.Null(SpecValidation.Check(Planner.Features, sample));
        Assert.Equal(3, sample.Spec.Replicas);
    }

    [Fact]
    public void Status_survives_a_round_trip_unchanged()
    {
        var status = StatusReport.Build(
            Planner.Diagnose(new World().Bootstrapped(3).View()),
            new Plan(null, RuleId.Steady, []),
            error: null
        );
        var text = KubernetesJson.Serialize(status);
        Assert.Equal(text, KubernetesJson.Serialize(KubernetesJson.Deserialize<StoreClusterStatus>(text)));
    }

    static V1CustomResourceDefinition Load() =>
        KubernetesYaml.Deserialize<V1CustomResourceDefinition>(CrdBuilder.Yaml<StoreCluster>(), strict: true);
}
