using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Operator.Core.Model;

namespace Operator.Tests;

/// <summary>What becomes of a spec on a Kubernetes that has seen nothing else: what any history has to lead to as
/// well.</summary>
/// <param name="State">See <see cref="WorldState.WithoutHistory"/>.</param>
sealed record FreshCluster(bool Ready, string State)
{
    static readonly ConcurrentDictionary<string, FreshCluster> Known = new(StringComparer.Ordinal);

    /// <param name="spec">With defaults filled in.</param>
    /// <param name="volumes">How large volumes were before somebody asked for less; null where that changes
    /// nothing.</param>
    public static FreshCluster Of(JsonObject spec, string? volumes) =>
        Known.GetOrAdd($"{volumes} {spec.ToJsonString()}", _ => Make(spec, volumes));

    static FreshCluster Make(JsonObject spec, string? volumes)
    {
        using var simulation = new Simulation();
        SpecWalk.Furnish(simulation);
        CertificateKeepers.Furnish(simulation);
        if (volumes is not null)
        {
            var larger = (JsonObject)spec.DeepClone();
            larger["storage"]!["size"] = volumes;
            Rest(simulation, larger);
        }

        Rest(simulation, spec);
        return new FreshCluster(
            simulation
                .Cluster(Scenario.Cluster)
                .Status!.Conditions!.Any(condition => condition is { Type: ConditionTypes.Ready, Status: "True" }),
            WorldState.WithoutHistory(simulation)
        );
    }

    static void Rest(Simulation simulation, JsonObject spec)
    {
        simulation.Apply(Scenario.Cluster, spec);
        simulation.RunUntilQuiet(TimeSpan.FromSeconds(90), TimeSpan.FromHours(1));
    }
}
