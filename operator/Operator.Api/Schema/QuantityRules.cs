namespace Operator.Api.Schema;

/// <summary>CEL expressions over quantities, which the schema declares as integer or string.</summary>
/// <remarks>Kubernetes 1.31 ignores maxLength when it estimates the cost of such a field, and charges 630,000 for each
/// <see cref="Parse"/>. The budget is 10 million for a rule and 100 million for a CRD, so rules name single fields
/// and do not iterate over maps.</remarks>
static class QuantityRules
{
    /// <summary>Keeps every size that the operator derives from a spec within a 64-bit integer.</summary>
    public const string MaxBytes = "1Pi";

    public static string Parse(string field) => $"quantity(string({field}))";

    public static string IsBetween(string field, string min, string max) =>
        $"[{Parse(field)}].all(q, !q.isLessThan(quantity('{min}')) && !q.isGreaterThan(quantity('{max}')))";
}

/// <summary>A number of bytes. The minimum catches a missing or wrong unit: Kubernetes reads 50 as fifty bytes and 512m
/// as half a byte.</summary>
/// <param name="like">A valid value, shown in the error message.</param>
public sealed class SizeAttribute(string min, string like) : RulesAttribute
{
    public override IEnumerable<CelRule> Rules =>
        [
            new(
                $"isQuantity(string(self)) && {QuantityRules.IsBetween("self", min, QuantityRules.MaxBytes)}",
                $"must be a size between {min} and {QuantityRules.MaxBytes}; write it like {like}"
            ),
        ];
}

/// <summary>The rules of <see cref="ResourcesSpec"/>. Other resources than these three are validated in the
/// pod.</summary>
public sealed class ResourceRulesAttribute : RulesAttribute
{
    static readonly (string Name, string Min, string Max, string Like)[] Resources =
    [
        ("cpu", "1m", "4096", "500m or 2"),
        ("memory", "1Mi", QuantityRules.MaxBytes, "512Mi or 2Gi"),
        ("ephemeral-storage", "1Mi", QuantityRules.MaxBytes, "1Gi"),
    ];

    public override IEnumerable<CelRule> Rules =>
        Resources.SelectMany(resource => RulesOf(resource.Name, resource.Min, resource.Max, resource.Like));

    static IEnumerable<CelRule> RulesOf(string name, string min, string max, string like)
    {
        string Absent(string map) => $"!has(self.{map}) || !('{name}' in self.{map})";
        var (request, limit) = ($"self.requests['{name}']", $"self.limits['{name}']");
        var range = $"must be between {min} and {max}; write it like {like}";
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

/// <summary>A member refuses to start with a lower memory limit.</summary>
public sealed class MemberMemoryAttribute : RulesAttribute
{
    public const string Min = "256Mi";

    public override IEnumerable<CelRule> Rules =>
        [
            new(
                "!has(self.limits) || !('memory' in self.limits)"
                    + $" || !{QuantityRules.Parse("self.limits['memory']")}.isLessThan(quantity('{Min}'))",
                $"limits.memory must be at least {Min}, the minimum for a member"
            ),
        ];
}
