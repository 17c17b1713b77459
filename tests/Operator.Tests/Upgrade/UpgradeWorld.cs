using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Core.Model;
using Xunit;

namespace Operator.Tests;

/// <summary>A simulated cluster of three members that starts at feature level 1.</summary>
sealed class UpgradeWorld : IDisposable
{
    public const string Orders = Scenario.Cluster,
        Previous = Simulation.Image,
        Next = SimulatedUpgrades.NextImage;

    /// <param name="configure">Changes the initial spec, which uses the default image.</param>
    public UpgradeWorld(Func<Simulation, StoreClusterSpec, StoreClusterSpec>? configure = null)
    {
        Spec = configure?.Invoke(Simulation, Scenario.Spec(3)) ?? Scenario.Spec(3);
        Edit(spec => spec).Settle();
    }

    public Simulation Simulation { get; } = new();

    public StoreClusterSpec Spec { get; private set; }

    public StoreClusterStatus Status => Simulation.Cluster(Orders).Status!;

    public StoreGroup Group => Simulation.Store.Groups[^1];

    /// <summary>The UIDs of the members' pods, which change with every restart.</summary>
    public IReadOnlyList<string> Pods => [.. Members.Select(pod => (string)pod["metadata"]!["uid"]!)];

    public IReadOnlyList<string> Images =>
        [.. Members.Select(pod => (string)pod["spec"]!["containers"]![0]!["image"]!)];

    public IEnumerable<JsonObject> CheckPods => Simulation.Table.List("pods").Except(Members);

    IEnumerable<JsonObject> Members =>
        Simulation.Table.List("pods").Where(pod => pod["metadata"]!["labels"]![Labels.Cluster] is not null);

    /// <summary>Returns a cluster that runs the next image at feature level 2.</summary>
    public static UpgradeWorld Finalized(Func<Simulation, StoreClusterSpec, StoreClusterSpec>? configure = null) =>
        new UpgradeWorld(configure).SetImage(Next).Update(update => update with { FeatureLevel = 2 }).UntilLevel(2);

    public UpgradeWorld Edit(Func<StoreClusterSpec, StoreClusterSpec> change)
    {
        Simulation.Apply(Orders, Spec = change(Spec));
        return this;
    }

    public UpgradeWorld SetImage(string? image) => Edit(spec => spec with { Image = image });

    public UpgradeWorld Update(Func<UpdateSpec, UpdateSpec> change) =>
        Edit(spec => spec with { Update = change(spec.Update) });

    public UpgradeWorld Settle() => Until(() => Simulation.IsSettled(Orders));

    public UpgradeWorld UntilLevel(int level) => Until(() => Status.FeatureLevel == level).Settle();

    public UpgradeWorld Until(Func<bool> reached)
    {
        Simulation.RunUntil(reached, TimeSpan.FromMinutes(10), () => Simulation.Describe(Orders));
        return this;
    }

    public UpgradeWorld Run(int seconds)
    {
        Simulation.Run(TimeSpan.FromSeconds(seconds));
        return this;
    }

    public bool IsBlockedBy(Reason reason) => Status.Blocked?.Any(blocked => blocked.Reason == reason) == true;

    public void AssertStalled(Reason reason) =>
        Assert.Equal(reason, Reasons.FromCondition(Simulation.Condition(Orders, ConditionTypes.Stalled)));

    public void AssertAllRun(string image) => Assert.Equal([image, image, image], Images);

    public void Dispose() => Simulation.Dispose();
}
