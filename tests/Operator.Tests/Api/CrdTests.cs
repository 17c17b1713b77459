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
    public void The_committed_definitions_are_the_generated_ones(string folder)
    {
        Assert.Equal(
            Controller.Crds.CrdFiles.All.Select(file => file.Name).Order(),
            Directory.GetFiles(Repository.At(folder), "*.yaml").Select(path => Path.GetFileName(path)!).Order()
        );
        foreach (var (name, yaml) in Controller.Crds.CrdFiles.All)
        {
            Assert.True(
                File.ReadAllText(Repository.At(folder, name)) == yaml,
                $"{folder}/{name} differs from the classes: run `dotnet run --project"
                    + " operator/Operator.Controller -- crds crds charts/store-operator/crd-bases`"
            );
        }
    }

    [Fact]
    public void Kubernetes_models_read_every_field_of_it()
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
                Assert.Fail("unread items");
        }
    }

    /// <summary>kubectl apply stores the object as JSON in an annotation, which holds at most 256 KiB.</summary>
    [Fact]
    public void The_definition_fits_into_the_annotation_of_a_client_side_apply() =>
        Assert.InRange(CrdBuilder.Build(typeof(StoreCluster)).ToJsonString().Length, 1, 240 << 10);

    /// <summary>Who writes a manifest by <c>kubectl explain</c> alone sees what a value looks like.</summary>
    [Fact]
    public void Every_field_has_an_example_a_default_or_its_choices() =>
        Assert.Empty(
            SpecField
                .Leaves.Where(field =>
                    (string?)field.Schema["type"] != "boolean"
                    && field.Schema["enum"] is null
                    && !ExampleWords.Any(word =>
                        ((string)field.Schema["description"]!).Contains(word, StringComparison.Ordinal)
                    )
                )
                .Select(field => field.Name)
        );

    static readonly string[] ExampleWords = ["such as", "Example:", "Default:", "when absent"];

    [Fact]
    public void Choices_and_defaults_are_told_to_who_reads_descriptions_alone()
    {
        var told = SpecField.All.ToDictionary(field => field.Name, field => (string)field.Schema["description"]!);
        Assert.EndsWith("One of: 1, 3, 5, 7. Default: 3.", told["spec.replicas"], StringComparison.Ordinal);
        Assert.EndsWith(
            "One of: ClusterIP, NodePort, LoadBalancer. Default: ClusterIP.",
            told["spec.services.client.type"],
            StringComparison.Ordinal
        );
        Assert.All(SpecField.Leaves.Where(field => field.Schema["enum"] is not null), field =>
            Assert.Contains(" One of: ", told[field.Name], StringComparison.Ordinal)
        );
    }

    public static TheoryData<string> Samples =>
        [
            .. Directory
                .GetFiles(Repository.At("crds", "examples"), "*.yaml")
                .Where(path => File.ReadAllText(path).Contains(ACluster, StringComparison.Ordinal))
                .Select(path => Path.GetFileName(path)),
        ];

    const string ACluster = "kind: StoreCluster\n";

    [Theory]
    [MemberData(nameof(Samples))]
    public void The_samples_are_valid_and_read_back(string file)
    {
        var text = File.ReadAllText(Repository.At("crds", "examples", file))
            .Split("---\n")
            .Single(document => document.Contains(ACluster, StringComparison.Ordinal));
        var sample = Yaml.Read<StoreCluster>(text);
        Assert.Null(SpecValidation.Check(Planner.Features, sample));
        Assert.Equal(3, sample.Spec.Replicas);
    }

    [Fact]
    public void Status_survives_a_round_trip_unchanged()
    {
        var status = StatusReport.Build(
            Planner.Diagnose(new World().Formed(3).View()),
            new Plan(null, RuleId.Steady, []),
            error: null
        );
        var text = KubernetesJson.Serialize(status);
        Assert.Equal(text, KubernetesJson.Serialize(KubernetesJson.Deserialize<StoreClusterStatus>(text)));
    }

    static V1CustomResourceDefinition Load() =>
        KubernetesYaml.Deserialize<V1CustomResourceDefinition>(CrdBuilder.Yaml<StoreCluster>(), strict: true);
}
