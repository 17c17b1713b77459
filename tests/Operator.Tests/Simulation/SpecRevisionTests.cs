using System.Text.Json.Nodes;
using k8s;
using Operator.Api;
using Operator.Core.Lifecycle;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Verifies that earlier specs are stored in ControllerRevisions and that status contains only their names.
/// </summary>
public sealed class SpecRevisionTests
{
    const string Plural = "controllerrevisions";

    [Fact]
    public void An_idle_cluster_has_one_revision_and_no_spec_in_its_status()
    {
        using var simulation = CreateCluster();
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
        using var simulation = CreateCluster();
        var before = Names(simulation);
        simulation.Delete(Plural, before.Single());
        simulation.Run(TimeSpan.FromSeconds(5));
        Assert.Equal(before, Names(simulation));
    }

    [Fact]
    public void A_revision_that_lost_its_owner_is_adopted()
    {
        using var simulation = CreateCluster();
        var revision = (JsonObject)simulation.Table.List(Plural).Single().DeepClone();
        revision["metadata"]!.AsObject().Remove("ownerReferences");
        simulation.Table.Put(Plural, revision);
        simulation.Run(TimeSpan.FromSeconds(5));
        Assert.NotNull(simulation.Table.List(Plural).Single()["metadata"]!["ownerReferences"]);
    }

    [Fact]
    public void A_deleted_StatefulSet_is_recreated_from_the_revision_while_the_spec_is_invalid()
    {
        using var simulation = CreateCluster();
        var before = Names(simulation);
        simulation.Apply(Scenario.Cluster, Invalid(Scenario.Spec(1)));
        simulation.Run(TimeSpan.FromMinutes(1));
        simulation.Delete("statefulsets", $"{Scenario.Cluster}-1");
        simulation.Run(TimeSpan.FromMinutes(1));
        Assert.True(simulation.HasMember($"{Scenario.Cluster}-1"));
        Assert.Equal(before, Names(simulation));
    }

    [Theory]
    [InlineData(RetentionPolicySpec.Delete, RetentionPolicySpec.Delete, RetentionPolicySpec.Delete)]
    [InlineData(RetentionPolicySpec.Delete, RetentionPolicySpec.Retain, RetentionPolicySpec.Retain)]
    [InlineData(RetentionPolicySpec.Retain, RetentionPolicySpec.Delete, RetentionPolicySpec.Retain)]
    public void An_invalid_spec_can_retain_volumes_but_not_delete_them(
        string accepted,
        string written,
        string effective
    )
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
        var policy = AcceptedSpec.Resolve(view).Spec.Storage.RetentionPolicy;
        Assert.Equal((effective, effective), (policy.WhenDeleted, policy.WhenScaled));
    }

    /// <summary>
    /// Returns a spec with an unknown time zone. The spec passes admission, because CEL rules cannot check which time
    /// zones the operator supports.
    /// </summary>
    static StoreClusterSpec Invalid(StoreClusterSpec spec) =>
        spec with
        {
            Update = Yaml.Read<UpdateSpec>(
                "windows: [{schedule: '0 2 * * *', durationSeconds: 3600, timeZone: Nowhere/Town}]"
            ),
        };

    static Simulation CreateCluster()
    {
        var simulation = new Simulation();
        simulation.Apply(Scenario.Cluster, Scenario.Spec(1));
        simulation.RunUntilSettled(Scenario.Cluster);
        return simulation;
    }

    static List<string> Names(Simulation simulation) =>
        [.. simulation.Table.List(Plural).Select(revision => ObjectTable.KeyOf(revision).Name)];
}
