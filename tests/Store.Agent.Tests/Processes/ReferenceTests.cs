using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using LocalCluster;
using Store.Agent.Monitoring;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>store/docs/reference.md has every flag and metric of the store and its agent.</summary>
public sealed partial class ReferenceTests
{
    const string Command = "UPDATE_GOLDEN=1 dotnet run --project tests/Store.Agent.Tests -- -class '*ReferenceTests'";

    [Fact]
    public async Task The_reference_of_the_store_is_what_the_programs_say()
    {
        var page = new ReferencePage("Reference of the store", Command);
        page.Heading("## Flags of the store");
        page.Help(Shell.Run(Binaries.Store, "--help").Succeeded().Output);
        AddSubcommands(page, []);
        page.Heading("## Metrics");
        page.Paragraph("A member has them at `/metrics` of its client URLs, and of `--listen-metrics-urls`.");
        foreach (var metric in MetricLines().Matches(await MetricsOfAMemberAsync()).Cast<Match>())
            page.Entry(metric.Groups[1].Value, $" ({metric.Groups[3].Value})", metric.Groups[2].Value);
        page.Heading("## Metrics of store agent");
        page.Paragraph("It has them at `/metrics` of `--listen-metrics-urls`.");
        foreach (var metric in MetricsOfTheAgent())
            page.Entry(metric.Name, "", metric.Description ?? "");
        Assert.True(
            page.IsWrittenTo(Path.Combine(Binaries.RepositoryRoot, "store/docs/reference.md")),
            $"store/docs/reference.md is out of date: run {Command}"
        );
    }

    /// <summary>Walks the command tree by way of its completion.</summary>
    static void AddSubcommands(ReferencePage page, string[] parent)
    {
        var names = Shell.Run(Binaries.Store, "__complete", "--", string.Join(' ', ["store", .. parent, ""]));
        foreach (var name in names.Succeeded().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] path = [.. parent, name];
            var help = HelpSections().Match(Shell.Run(Binaries.Store, [.. path, "--help"]).Succeeded().Output);
            page.Heading($"{(parent is [] ? "##" : "###")} store {string.Join(' ', path)}");
            page.Help(help.Groups["description"].Value.Replace("\n  ", "\n", StringComparison.Ordinal));
            var details = help.Groups["details"].Value;
            if (details.Contains("\nCommands:\n", StringComparison.Ordinal))
                AddSubcommands(page, path);
            else
                page.Help(HelpOption().Replace(details, ""));
        }
    }

    static async Task<string> MetricsOfAMemberAsync()
    {
        var stop = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, stop);
        using var http = new HttpClient();
        return await http.GetStringAsync(cluster[0].ClientUrl + "/metrics", stop);
    }

    static IEnumerable<Instrument> MetricsOfTheAgent()
    {
        AgentMetrics.Observe(new AgentState(), TimeProvider.System);
        var metrics = new List<Instrument>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter.Name == AgentMetrics.MeterName)
                metrics.Add(instrument);
        };
        listener.Start();
        return metrics.DistinctBy(metric => metric.Name).OrderBy(metric => metric.Name, StringComparer.Ordinal);
    }

    [GeneratedRegex(@"^Description:(?<description>.*?)\n(?<details>Usage:.*)", RegexOptions.Singleline)]
    private static partial Regex HelpSections();

    /// <summary>With its heading, if it is the only option.</summary>
    [GeneratedRegex(@"Options:\n  -h, --help .*\n\n|  -h, --help .*\n")]
    private static partial Regex HelpOption();

    [GeneratedRegex(@"^# HELP (\S+) (.*)\n# TYPE \S+ (\S+)$", RegexOptions.Multiline)]
    private static partial Regex MetricLines();
}
