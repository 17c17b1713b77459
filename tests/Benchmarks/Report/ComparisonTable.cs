using System.Text;

namespace Benchmarks;

/// <summary>
/// A table that compares two durations per product in several scenarios. The first duration has a goal.
/// </summary>
/// <param name="scenarioHeader">The header of the first column.</param>
/// <param name="primary">The header of the duration that the goal applies to.</param>
/// <param name="secondary">The header of the second duration.</param>
sealed class ComparisonTable(string scenarioHeader, string primary, string secondary)
{
    readonly List<Row> rows = [];

    public void Add(Product product, string scenario, TimeSpan goal, TimeSpan primary, TimeSpan secondary) =>
        rows.Add(new(product, scenario, goal, primary, secondary));

    /// <summary>Renders the table as Markdown. The columns of a product that was not measured are empty.</summary>
    public string Render()
    {
        var text = new StringBuilder(
            $"\n| {scenarioHeader} | etcd: {primary} | {secondary} | store: {primary} | {secondary} | goal, ms | result"
                + $" |\n|---|---|---|---|---|---|---|\n"
        );
        foreach (var scenario in rows.GroupBy(row => row.Scenario))
        {
            var (etcd, store) = (Of(scenario, Product.Etcd), Of(scenario, Product.Store));
            var goal = scenario.First().Goal;
            text.AppendLine(
                $"| {scenario.Key} | {Cells(etcd)} | {Cells(store)} | {Text(goal)} | {Verdict(store, goal)} |"
            );
        }
        return text.ToString();
    }

    static Row? Of(IEnumerable<Row> rows, Product product) => rows.FirstOrDefault(row => row.Product == product);

    static string Cells(Row? row) => row is null ? " | " : $"{Text(row.Primary)} | {Text(row.Secondary)}";

    static string Verdict(Row? row, TimeSpan goal) =>
        row switch
        {
            null => "",
            _ when row.Primary <= goal => "pass",
            _ => "**miss**",
        };

    static string Text(TimeSpan duration) => $"{duration.TotalMilliseconds:N0}";

    sealed record Row(Product Product, string Scenario, TimeSpan Goal, TimeSpan Primary, TimeSpan Secondary);
}
