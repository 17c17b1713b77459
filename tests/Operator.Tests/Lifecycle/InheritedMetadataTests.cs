using System.Text.Json.Nodes;
using Operator.Api;
using Xunit;

namespace Operator.Tests;

public sealed class InheritedMetadataTests
{
    [Fact]
    public void A_volume_has_it_before_the_cluster_has_formed()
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
    public void Every_object_that_is_made_has_it_and_loses_it_again()
    {
        using var simulation = new Simulation();
        Want(
            new InheritedMetadataSpec
            {
                Labels = new Dictionary<string, string> { ["team"] = "payments", ["tier"] = "gold" },
                Annotations = new Dictionary<string, string> { ["example.com/owner"] = "ann" },
            }
        );
        foreach (var item in Made())
        {
            Assert.Equal("payments", (string?)item["metadata"]!["labels"]!["team"]);
            Assert.Equal("ann", (string?)item["metadata"]!["annotations"]!["example.com/owner"]);
        }

        Want(new InheritedMetadataSpec { Labels = new Dictionary<string, string> { ["team"] = "orders" } });
        foreach (var item in Made())
        {
            Assert.Equal("orders", (string?)item["metadata"]!["labels"]!["team"]);
            Assert.Null(item["metadata"]!["labels"]!["tier"]);
            Assert.Null(item["metadata"]!["annotations"]?["example.com/owner"]);
        }

        void Want(InheritedMetadataSpec inherited)
        {
            simulation.Apply("orders", Scenario.Spec(1) with { InheritedMetadata = inherited });
            simulation.RunUntilSettled("orders");
        }

        List<JsonObject> Made()
        {
            var made = new[]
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
            Assert.All(made, kind => Assert.NotEmpty(kind.Items));
            return [.. made.SelectMany(kind => kind.Items)];
        }
    }
}
