using System.Diagnostics.Metrics;
using System.Text.RegularExpressions;
using Store.Backup.Monitoring;
using Xunit;

namespace Store.Backup.Tests;

/// <summary>
/// Generates store/docs/reference.md from the help output and metrics of the store and the backup agent, and verifies
/// that the committed file is up to date.
/// </summary>
[Tier2]
public sealed partial class ReferenceTests
{
    const string Command = "UPDATE_GOLDEN=1 dotnet run --project tests/Store.Backup.Tests -- --filter ReferenceTests";

    /// <summary>
    /// The groups of flags that the page prints once. A group consists of the named flag and of every other flag that
    /// exactly the same commands have, with the same help text.
    /// </summary>
    static readonly (string Title, string Flag)[] SharedFlags =
    [
        ("Endpoint flags", "--discovery-srv-name"),
        ("Connection flags", "--cacert"),
        ("Output flag", "--output"),
        ("Object storage flags", "--s3-endpoint"),
        ("Backup policy flags", "--keep-daily"),
        ("Recovery point flags", "--as-of"),
        ("Tenant limit flags", "--max-leases"),
    ];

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
        AddCommands(page, [.. Subcommands([])]);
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

    static void AddCommands(ReferencePage page, List<CommandHelp> commands)
    {
        var groups = SharedFlags.Select(group => FindGroup(commands, group.Title, group.Flag)).ToList();
        page.Heading("## Shared flags");
        page.Paragraph("Several commands accept these flags. Each command links to the groups that it accepts.");
        foreach (var group in groups)
        {
            page.Heading($"### {group.Title}");
            page.Help(string.Join('\n', group.Flags));
        }
        page.Heading("## Commands");
        foreach (var command in commands)
        {
            var accepted = groups.Where(group => group.Flags.All(command.Flags.Contains)).ToList();
            var shared = accepted.SelectMany(group => group.Flags).ToHashSet(StringComparer.Ordinal);
            var details = FlagHelp().Replace(command.Details, flag => shared.Contains(OneLine(flag)) ? "" : flag.Value);
            page.Heading($"{(command.Path.Length == 1 ? "###" : "####")} store {string.Join(' ', command.Path)}");
            page.Help(command.Description);
            page.Help(EmptyOptions().Replace(details, ""));
            if (accepted.Count > 0)
                page.Paragraph($"Shared flags: {string.Join(", ", accepted.Select(group => group.Link))}.");
        }
    }

    static FlagGroup FindGroup(List<CommandHelp> commands, string title, string name)
    {
        var users = commands
            .SelectMany(command => command.Flags, (command, flag) => (Command: command, Flag: flag))
            .ToLookup(use => use.Flag, use => use.Command, StringComparer.Ordinal);
        var named = users.Where(flag => Regex.IsMatch(flag.Key, $"^  (-[a-z], )?{name} ")).MaxBy(flag => flag.Count());
        Assert.NotNull(named);
        return new FlagGroup(title, [.. named.First().Flags.Where(flag => users[flag].SequenceEqual(named))]);
    }

    /// <summary>
    /// Returns the help of all commands below <paramref name="parent"/>, which it discovers through shell completion.
    /// </summary>
    static IEnumerable<CommandHelp> Subcommands(string[] parent)
    {
        var names = Shell.Run(Binaries.Store, "__complete", "--", string.Join(' ', ["store", .. parent, ""]));
        foreach (var name in names.Succeeded().Output.Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] path = [.. parent, name];
            var help = HelpSections().Match(Shell.Run(Binaries.Store, [.. path, "--help"]).Succeeded().Output);
            var description = Unwrap(help.Groups["description"].Value.Replace("\n  ", "\n", StringComparison.Ordinal));
            var details = help.Groups["details"].Value;
            var isParent = details.Contains("\nCommands:\n", StringComparison.Ordinal);
            yield return new CommandHelp(path, description, isParent ? "" : HelpOption().Replace(details, ""));
            foreach (var child in isParent ? Subcommands(path) : [])
                yield return child;
        }
    }

    /// <summary>Returns the help of a flag without its padding, which differs between commands.</summary>
    static string OneLine(Match flag) => Padding().Replace(flag.Value.TrimEnd(), "  ");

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
        AgentMetrics.First.Observe(new AgentState(), TimeProvider.System);
        AgentMetrics.Second.Observe(new AgentState(), TimeProvider.System);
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

    [GeneratedRegex(@"  -h, --help .*\n")]
    private static partial Regex HelpOption();

    [GeneratedRegex(@"^  -.*\n(?: {6,}.*\n)*", RegexOptions.Multiline)]
    private static partial Regex FlagHelp();

    [GeneratedRegex(@"^Options:\n(?! )", RegexOptions.Multiline)]
    private static partial Regex EmptyOptions();

    [GeneratedRegex(@"\s{2,}")]
    private static partial Regex Padding();

    [GeneratedRegex(@"(?<=^\S.*[^.:\n])\n(?=\S)", RegexOptions.Multiline)]
    private static partial Regex LineBreakInSentence();

    [GeneratedRegex(@"^# HELP (\S+) (.*)\n# TYPE \S+ (\S+)$", RegexOptions.Multiline)]
    private static partial Regex MetricLines();

    sealed record CommandHelp(string[] Path, string Description, string Details)
    {
        public List<string> Flags { get; } = [.. FlagHelp().Matches(Details).Select(OneLine)];
    }

    sealed record FlagGroup(string Title, List<string> Flags)
    {
        public string Link => $"[{Title.ToLowerInvariant()}](#{Title.ToLowerInvariant().Replace(' ', '-')})";
    }
}
