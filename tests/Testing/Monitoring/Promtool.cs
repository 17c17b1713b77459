namespace Testing;

/// <summary>Runs <c>promtool check metrics</c> from Debian's prometheus package.</summary>
public static class Promtool
{
    /// <summary>
    /// Returns the linter's findings for scraped metrics, one per line, such as <c>up_total non-counter metrics should
    /// not have "_total" suffix</c>.
    /// </summary>
    /// <exception cref="InvalidOperationException">Prometheus cannot parse the metrics.</exception>
    public static async Task<IReadOnlyList<string>> CheckMetricsAsync(string scraped)
    {
        Prerequisite.RequireTier2("promtool");
        var result = await Shell.RunAsync("promtool", ["check", "metrics"], null, TimeSpan.FromSeconds(30), scraped);
        // Exit code 3 means that the metrics were parsed but have lint findings.
        if (result.ExitCode is not (0 or 3))
            result.Succeeded();
        return result.Error.Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
    }
}
