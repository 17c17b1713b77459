using System.Text.Json.Nodes;
using Operator.Api;
using Operator.Controller.Crds;
using Xunit;

namespace Operator.Tests;

/// <summary>
/// Predicts whether the API server would reject a spec, so that the simulated random walks can skip invalid specs. The
/// prediction is an approximation. <see cref="KubernetesAdmissionTests"/> and <see cref="KubernetesApplyWalkTests"/>
/// compare it with a real API server.
/// </summary>
static class CrdAdmission
{
    static readonly Dictionary<string, JsonObject> Roots = new[]
    {
        typeof(StoreCluster),
        typeof(StoreBackup),
        typeof(StoreBackupSchedule),
        typeof(StoreRestore),
        typeof(StoreTenant),
    }.ToDictionary(
        kind => kind.Name,
        kind => (JsonObject)CrdBuilder.Build(kind)["spec"]!["versions"]![0]!["schema"]!["openAPIV3Schema"]!
    );

    /// <summary>The schema of a StoreCluster's spec.</summary>
    public static JsonObject Spec { get; } = (JsonObject)Roots[nameof(StoreCluster)]["properties"]!["spec"]!;

    public static JsonObject WithDefaults(JsonObject spec) => StructuralSchema.WithDefaults(Spec, spec);

    /// <summary>
    /// Returns the first validation error, or <c>null</c> if a StoreCluster with this spec would be accepted.
    /// </summary>
    /// <param name="old">The current spec, or <c>null</c> for a create request.</param>
    public static string? Rejection(JsonObject spec, JsonObject? old)
    {
        var defaulted = WithDefaults(spec);
        return StructuralSchema.Errors(Spec, defaulted, "spec").FirstOrDefault()
            ?? CelRules.Errors(Spec, defaulted, old is null ? null : WithDefaults(old), "spec").FirstOrDefault();
    }

    /// <summary>
    /// Asserts that a status matches the schema. A real API server would reject an invalid status, and the reconcile
    /// would fail.
    /// </summary>
    public static void AssertStatusIsValid(string kind, JsonNode status) =>
        Assert.Empty(StructuralSchema.Errors((JsonObject)Roots[kind]["properties"]!["status"]!, status, "status"));
}
