namespace Testing;

/// <summary>
/// Provides the chart's alert rules with a shorter <c>for</c> duration. The real durations are covered by <c>promtool
/// test rules</c>, which uses a simulated clock.
/// </summary>
public static class AcceleratedAlertRules
{
    static readonly string ChartRules = File.ReadAllText(
        Path.Combine(Repository.Root, "charts/store-operator/monitoring/rules.yaml")
    );

    /// <summary>Returns a rule file that contains only the given alert.</summary>
    /// <param name="wait">The replacement for the alert's <c>for</c> duration.</param>
    /// <param name="threshold">
    /// The threshold as it appears in the alert's expression and its replacement, or <c>null</c> to keep the threshold.
    /// </param>
    public static string Of(string alert, string wait, (string ChartRules, string Replacement)? threshold = null)
    {
        var lines = ChartRules.Split('\n').SkipWhile(line => line.Trim() != $"- alert: {alert}").ToList();
        var rule = lines
            .Take(1)
            .Concat(lines.Skip(1).TakeWhile(line => !line.TrimStart().StartsWith("- ", StringComparison.Ordinal)))
            .ToList();
        if (
            rule.Count == 0
            || rule.FindIndex(line => line.TrimStart().StartsWith("for: ", StringComparison.Ordinal))
                is not (>= 0 and var forLine)
        )
            throw new InvalidOperationException($"rules.yaml has no alert {alert} with a `for` duration");
        rule[forLine] = $"{rule[forLine][..rule[forLine].IndexOf("for:", StringComparison.Ordinal)]}for: {wait}";
        var text = string.Join('\n', rule);
        if (threshold is { } change)
        {
            if (!text.Contains(change.ChartRules, StringComparison.Ordinal))
                throw new InvalidOperationException($"alert {alert} does not contain {change.ChartRules}");
            text = text.Replace(change.ChartRules, change.Replacement, StringComparison.Ordinal);
        }

        return $"groups:\n  - name: accelerated\n    rules:\n{text}\n";
    }
}
