namespace Operator.Api.Schema;

/// <summary>
/// Builds CEL expressions for quantities, which the schema declares as either an integer or a string.
/// </summary>
/// <remarks>
/// Kubernetes 1.31 ignores maxLength when it estimates the CEL cost of such a field, and assigns a cost of 630,000 to
/// each <see cref="Parse"/> expression. The cost budget is 10 million per rule and 100 million per CRD, so rules refer
/// to individual fields and do not iterate over maps.
/// </remarks>
static class QuantityRules
{
    /// <summary>
    /// The maximum size that a spec may specify. The limit ensures that every size that the operator derives from the
    /// spec fits in a 64-bit integer.
    /// </summary>
    public const string MaxBytes = "1Pi";

    public static string Parse(string field) => $"quantity(string({field}))";

    public static string IsBetween(string field, string min, string max) =>
        $"[{Parse(field)}].all(q, !q.isLessThan(quantity('{min}')) && !q.isGreaterThan(quantity('{max}')))";
}

/// <summary>
/// Validates a size in bytes. The minimum catches a missing or wrong unit: Kubernetes parses 50 as fifty bytes and 512m
/// as half a byte.
/// </summary>
/// <param name="example">A valid value to show in the error message.</param>
public sealed class SizeAttribute(string min, string example) : RulesAttribute
{
    public override IEnumerable<CelRule> Rules =>
        [
            new(
                $"isQuantity(string(self)) && {QuantityRules.IsBetween("self", min, QuantityRules.MaxBytes)}",
                $"must be a size between {min} and {QuantityRules.MaxBytes}, such as {example}"
            ),
        ];
}

/// <summary>
/// Validates the CPU, memory and ephemeral storage in a <see cref="ResourcesSpec"/>. Kubernetes validates other
/// resources when the pod is created.
/// </summary>
public sealed class ResourceRulesAttribute : RulesAttribute
{
    static readonly (string Name, string Min, string Max, string Example)[] Resources =
    [
        ("cpu", "1m", "4096", "500m or 2"),
        ("memory", "1Mi", QuantityRules.MaxBytes, "512Mi or 2Gi"),
        ("ephemeral-storage", "1Mi", QuantityRules.MaxBytes, "1Gi"),
    ];

    public override IEnumerable<CelRule> Rules =>
        Resources.SelectMany(resource => RulesOf(resource.Name, resource.Min, resource.Max, resource.Example));

    static IEnumerable<CelRule> RulesOf(string name, string min, string max, string example)
    {
        string Absent(string map) => $"!has(self.{map}) || !('{name}' in self.{map})";
        var request = $"self.requests['{name}']";
        var limit = $"self.limits['{name}']";
        var range = $"must be between {min} and {max}, such as {example}";
        yield return new(
            $"{Absent("requests")} || string({request}) == '0' || {QuantityRules.IsBetween(request, min, max)}",
            $"requests.{name} {range}"
        );
        yield return new($"{Absent("limits")} || {QuantityRules.IsBetween(limit, min, max)}", $"limits.{name} {range}");
        yield return new(
            $"{Absent("requests")} || {Absent("limits")}"
                + $" || !{QuantityRules.Parse(request)}.isGreaterThan({QuantityRules.Parse(limit)})",
            $"requests.{name} must not exceed limits.{name}; lower the request or raise the limit"
        );
    }
}

/// <summary>
/// Enforces the minimum memory limit, below which a member does not start. A backup agent needs as much, because
/// restore verification opens the database.
/// </summary>
public sealed class MemberMemoryAttribute : RulesAttribute
{
    public const string Min = "256Mi";

    public override IEnumerable<CelRule> Rules =>
        [
            new(
                "!has(self.limits) || !('memory' in self.limits)"
                    + $" || !{QuantityRules.Parse("self.limits['memory']")}.isLessThan(quantity('{Min}'))",
                $"limits.memory must be at least {Min}, the minimum for a member or its backup agent"
            ),
        ];
}
