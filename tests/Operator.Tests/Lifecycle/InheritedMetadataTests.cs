using System.Text.Json.Nodes;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

public sealed class InheritedMetadataTests
{
    [Fact]
    [Tier2]
    public void A_PVC_gets_inherited_labels_before_the_cluster_is_bootstrapped()
    {
        using var simulation = new Simulation();
        simulation.Kubernetes.MissingImages.Add(Simulation.Image);
        var labels = new Dictionary<string, string> { ["team"] = "payments" };
        simulation.Apply(
            "orders",
            Scenario.Spec(1) with
            {
                InheritedMetadata = new InheritedMetadataSpec { Labels = labels },
            }
        );
        simulation.Run(TimeSpan.FromMinutes(1));
        var claim = Assert.Single(simulation.Table.List("persistentvolumeclaims"));
        Assert.Equal("payments", (string?)claim["metadata"]!["labels"]?["team"]);
    }

    [Fact]
    public void Inherited_metadata_is_added_to_and_removed_from_every_child_object()
    {
        using var simulation = new Simulation();
        ApplyAndSettle(
            new InheritedMetadataSpec
            {
                Labels = new Dictionary<string, string> { ["team"] = "payments", ["tier"] = "gold" },
                Annotations = new Dictionary<string, string> { ["example.com/owner"] = "ann" },
            }
        );
        foreach (var item in ChildObjects())
        {
            Assert.Equal("payments", (string?)item["metadata"]!["labels"]!["team"]);
            Assert.Equal("ann", (string?)item["metadata"]!["annotations"]!["example.com/owner"]);
        }

        ApplyAndSettle(new InheritedMetadataSpec { Labels = new Dictionary<string, string> { ["team"] = "orders" } });
        foreach (var item in ChildObjects())
        {
            Assert.Equal("orders", (string?)item["metadata"]!["labels"]!["team"]);
            Assert.Null(item["metadata"]!["labels"]!["tier"]);
            Assert.Null(item["metadata"]!["annotations"]?["example.com/owner"]);
        }

        void ApplyAndSettle(InheritedMetadataSpec inherited)
        {
            simulation.Apply("orders", Scenario.Spec(1) with { InheritedMetadata = inherited });
            simulation.RunUntilSettled("orders");
        }

        List<JsonObject> ChildObjects()
        {
            var children = new[]
            {
                "statefulsets",
                "pods",
                "persistentvolumeclaims",
                "services",
                "poddisruptionbudgets",
                "secrets",
            }
                .Select(plural => (Plural: plural, Items: simulation.Table.List(plural).ToList()))
                .ToList();
            Assert.All(children, kind => Assert.NotEmpty(kind.Items));
            return [.. children.SelectMany(kind => kind.Items)];
        }
    }
}
