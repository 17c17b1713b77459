using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Store.Agent.Monitoring;
using Xunit;

namespace Store.Agent.Tests;

/// <summary>
/// Generates store/docs/reference.md from the help output and metrics of the store and the backup agent, and verifies
/// that the committed file is up to date.
/// </summary>
public sealed partial class ReferenceTests
{
    const string Command = "UPDATE_GOLDEN=1 dotnet run --project tests/Store.Agent.Tests -- --filter ReferenceTests";

    [Fact]
    public async Task The_store_reference_matches_the_help_output_and_the_metrics()
    {
        var page = new ReferencePage("Store reference", Command);
        page.Paragraph("This page lists the flags, commands and metrics of the `store` executable.");
        var help = Shell.Run(Binaries.Store, "--help").Succeeded().Output;
        var flagsStart = help.IndexOf("Every flag can also be set", StringComparison.Ordinal);
        page.Heading("## Usage");
        page.Help(help[..flagsStart].Replace("Usage:\n", "", StringComparison.Ordinal));
        page.Heading("## Member flags");
        page.Help(Unwrap(help[flagsStart..]));
        page.Heading("## Commands");
        AddSubcommands(page, []);
        page.Heading("## Metrics");
        page.Paragraph("Members and backup agents expose metrics in the Prometheus text format.");
        page.Heading("### Member metrics");
        page.Paragraph("A member serves these metrics at `/metrics` on its client URLs and `--listen-metrics-urls`.");
        foreach (var metric in MetricLines().Matches(await ScrapeMemberMetricsAsync()).Cast<Match>())
            page.Entry(metric.Groups[1].Value, $" ({metric.Groups[3].Value})", metric.Groups[2].Value);
        page.Heading("### Backup agent metrics");
        page.Paragraph("The backup agent serves these metrics at `/metrics` on its `--listen-metrics-urls`.");
        foreach (var metric in ListAgentMetrics())
            page.Entry(metric.Name, "", metric.Description ?? "");
        Assert.True(
            page.MatchesFile(Path.Combine(Repository.Root, "store/docs/reference.md")),
            $"store/docs/reference.md is out of date; regenerate it with {Command}"
        );
    }

    /// <summary>
    /// Adds a section for each subcommand of <paramref name="parent"/>, which it discovers through shell completion.
    /// </summary>
    static void AddSubcommands(ReferencePage page, string[] parent)
    {
        var names = Shell.Run(Binaries.Store, "__complete", "--", string.Join(' ', ["store", .. parent, ""]));
        foreach (var name in names.Succeeded().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] path = [.. parent, name];
            var help = HelpSections().Match(Shell.Run(Binaries.Store, [.. path, "--help"]).Succeeded().Output);
            page.Heading($"{(parent is [] ? "###" : "####")} store {string.Join(' ', path)}");
            page.Help(Unwrap(help.Groups["description"].Value.Replace("\n  ", "\n", StringComparison.Ordinal)));
            var details = help.Groups["details"].Value;
            if (details.Contains("\nCommands:\n", StringComparison.Ordinal))
                AddSubcommands(page, path);
            else
                page.Help(HelpOption().Replace(details, ""));
        }
    }

    /// <summary>Joins the lines of sentences that the help output wraps.</summary>
    static string Unwrap(string help) => LineBreakInSentence().Replace(help, " ");

    static async Task<string> ScrapeMemberMetricsAsync()
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        await using var cluster = await LoopbackCluster.StartAsync(Product.Store, 1, cancellationToken);
        using var http = new HttpClient();
        return await http.GetStringAsync(cluster[0].ClientUrl + "/metrics", cancellationToken);
    }

    static IEnumerable<Instrument> ListAgentMetrics()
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

    /// <summary>Matches the help option, together with the "Options:" heading if it is the only option.</summary>
    [GeneratedRegex(@"Options:\n  -h, --help .*\n\n|  -h, --help .*\n")]
    private static partial Regex HelpOption();

    [GeneratedRegex(@"(?<=^\S.*[^.:\n])\n(?=\S)", RegexOptions.Multiline)]
    private static partial Regex LineBreakInSentence();

    [GeneratedRegex(@"^# HELP (\S+) (.*)\n# TYPE \S+ (\S+)$", RegexOptions.Multiline)]
    private static partial Regex MetricLines();
}
