using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Controller.Crds;
using Xunit;

namespace Operator.Tests;

/// <summary>Keeps specs that admission rejects out of the simulated walks. It is not the reference:
/// <see cref="KubernetesAdmissionTests"/> and <see cref="KubernetesApplyWalkTests"/> compare it with a real API
/// server.</summary>
static class CrdAdmission
{
    static readonly Dictionary<string, JsonObject> Roots = new[]
    {
        typeof(StoreCluster),
        typeof(StoreBackup),
        typeof(StoreBackupSchedule),
        typeof(StoreRestore),
    }.ToDictionary(
        kind => kind.Name,
        kind => (JsonObject)CrdBuilder.Build(kind)["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!
    );

    /// <summary>The schema of a StoreCluster's spec.</summary>
    public static JsonObject Spec { get; } = (JsonObject)Roots[nameof(StoreCluster)]["properties"]!["spec"]!;

    public static JsonObject Filled(JsonObject spec) => StructuralSchema.Filled(Spec, spec);

    /// <summary>Null if a StoreCluster with this spec is accepted; otherwise the first error.</summary>
    /// <param name="old">The current spec; null for a create.</param>
    public static string? Refusal(JsonObject spec, JsonObject? old)
    {
        var filled = Filled(spec);
        return StructuralSchema.Errors(Spec, filled, "spec").FirstOrDefault()
            ?? CelRules.Errors(Spec, filled, old is null ? null : Filled(old), "spec").FirstOrDefault();
    }

    /// <summary>A real API server rejects a status that violates the schema, which would stop the reconcile.</summary>
    public static void AssertStatusFits(string kind, JsonNode status) =>
        Assert.Empty(StructuralSchema.Errors((JsonObject)Roots[kind]["properties"]!["status"]!, status, "status"));
}
