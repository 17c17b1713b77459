using System.Collections.Concurrent;
using System.Text.Json.Nodes;
using Operator.Core.Model;

namespace Operator.Tests;

/// <summary>
/// Describes the state that results from applying a spec to a new Kubernetes cluster. Any sequence of changes that ends
/// with the same spec must produce the same state.
/// </summary>
/// <param name="State">See <see cref="WorldState.WithoutHistory"/>.</param>
sealed record FreshCluster(bool Ready, string State)
{
    static readonly ConcurrentDictionary<string, FreshCluster> Cache = new(StringComparer.Ordinal);

    /// <summary>Returns the cached reference state for a spec.</summary>
    /// <param name="spec">The spec, with defaults applied.</param>
    /// <param name="volumes">
    /// The volume size before the user reduced it in the spec, or <c>null</c> if the earlier size does not affect the
    /// state.
    /// </param>
    public static FreshCluster Of(JsonObject spec, string? volumes) =>
        Cache.GetOrAdd($"{volumes} {spec.ToJsonString()}", _ => Create(spec, volumes));

    static FreshCluster Create(JsonObject spec, string? volumes)
    {
        using var simulation = new Simulation();
        SpecWalk.Prepare(simulation);
        ExternalCertificates.Install(simulation);
        if (volumes is not null)
        {
            var larger = (JsonObject)spec.DeepClone();
            larger["storage"]!["size"] = volumes;
            ApplyAndWait(simulation, larger);
        }

        ApplyAndWait(simulation, spec);
        return new FreshCluster(
            simulation
                .Cluster(Scenario.Cluster)
                .Status!.Conditions!.Any(condition => condition is { Type: ConditionTypes.Ready, Status: "True" }),
            WorldState.WithoutHistory(simulation)
        );
    }

    static void ApplyAndWait(Simulation simulation, JsonObject spec)
    {
        simulation.Apply(Scenario.Cluster, spec);
        simulation.RunUntilIdle(TimeSpan.FromSeconds(90), TimeSpan.FromHours(1));
    }
}
