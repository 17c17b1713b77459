using System.Text.Json.Nodes;
using k8s;
using Operator.Api;
using Operator.Core.Lifecycle;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>Earlier specs are in ControllerRevisions, and status has only their names.</summary>
public sealed class SpecRevisionTests
{
    const string Plural = "controllerrevisions";

    [Fact]
    public void At_rest_there_is_one_revision_and_no_spec_in_status()
    {
        using var simulation = Serving();
        simulation.Apply(Scenario.Cluster, Scenario.Spec(1) with { ImagePullPolicy = "Never" });
        simulation.RunUntilSettled(Scenario.Cluster);
        var status = simulation.Cluster(Scenario.Cluster).Status!;
        Assert.Equal([status.AcceptedRevision!], Names(simulation));
        Assert.Equal(status.AcceptedRevision, status.Update!.StableRevision);
        Assert.DoesNotContain("imagePullPolicy", KubernetesJson.Serialize(status), StringComparison.Ordinal);
    }

    [Fact]
    public void A_deleted_revision_is_recreated()
    {
        using var simulation = Serving();
        var before = Names(simulation);
        simulation.Delete(Plural, before.Single());
        simulation.Run(TimeSpan.FromSeconds(5));
        Assert.Equal(before, Names(simulation));
    }

    [Fact]
    public void A_revision_that_lost_its_owner_is_adopted()
    {
        using var simulation = Serving();
        var revision = (JsonObject)simulation.Table.List(Plural).Single().DeepClone();
        revision["metadata"]!.AsObject().Remove("ownerReferences");
        simulation.Table.Put(Plural, revision);
        simulation.Run(TimeSpan.FromSeconds(5));
        Assert.NotNull(simulation.Table.List(Plural).Single()["metadata"]!["ownerReferences"]);
    }

    [Fact]
    public void While_the_spec_is_invalid_a_lost_StatefulSet_is_recreated_from_the_revision()
    {
        using var simulation = Serving();
        var before = Names(simulation);
        simulation.Apply(Scenario.Cluster, Invalid(Scenario.Spec(1)));
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Delete("statefulsets", $"{Scenario.Cluster}-1");
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.True(simulation.Has($"{Scenario.Cluster}-1"));
        Assert.Equal(before, Names(simulation));
    }

    [Theory]
    [InlineData(RetentionPolicySpec.Delete, RetentionPolicySpec.Delete, RetentionPolicySpec.Delete)]
    [InlineData(RetentionPolicySpec.Delete, RetentionPolicySpec.Retain, RetentionPolicySpec.Retain)]
    [InlineData(RetentionPolicySpec.Retain, RetentionPolicySpec.Delete, RetentionPolicySpec.Retain)]
    public void An_invalid_spec_can_retain_volumes_but_not_delete_them(string accepted, string written, string inForce)
    {
        static World With(string policy) =>
            new World().Spec(spec =>
                spec with
                {
                    Storage = new StorageSpec
                    {
                        RetentionPolicy = new RetentionPolicySpec { WhenDeleted = policy, WhenScaled = policy },
                    },
                }
            );
        var view = With(written)
            .Spec(Invalid)
            .Revision(With(accepted))
            .Status(status => status with { AcceptedRevision = SpecRevisions.NameOf(With(accepted).Cluster()) })
            .View();
        var policy = AcceptedSpec.Of(view).Spec.Storage.RetentionPolicy;
        Assert.Equal((inForce, inForce), (policy.WhenDeleted, policy.WhenScaled));
    }

    /// <summary>CEL cannot know the time zones of the operator.</summary>
    static StoreClusterSpec Invalid(StoreClusterSpec spec) =>
        spec with
        {
            Update = Yaml.Read<UpdateSpec>(
                "windows: [{schedule: '0 2 * * *', durationSeconds: 3600, timeZone: Nowhere/Town}]"
            ),
        };

    static Simulation Serving()
    {
        var simulation = new Simulation();
        simulation.Apply(Scenario.Cluster, Scenario.Spec(1));
        simulation.RunUntilSettled(Scenario.Cluster);
        return simulation;
    }

    static List<string> Names(Simulation simulation) =>
        [.. simulation.Table.List(Plural).Select(revision => ObjectTable.KeyOf(revision).Name)];
}
