using System.Globalization;
using System.Xml.Linq;
using static System.StringComparison;

namespace Testing.Running;

/// <summary>The result of one test in a TRX report.</summary>
/// <param name="Name">The full name of the method, followed by the arguments of a theory.</param>
/// <param name="Outcome">Passed, Failed or NotExecuted.</param>
/// <param name="Details">The failure message, the stack trace and the test's output.</param>
public sealed record TestOutcome(string Name, string Outcome, TimeSpan Duration, string Details)
{
    public string Method => Name.Split('(', '<')[0];

    public bool HasPassed => Outcome == "Passed";

    public static List<TestOutcome> ReadAll(XDocument report) =>
        [
            .. from result in report.Descendants(report.Root!.Name.Namespace + "UnitTestResult")
            select new TestOutcome(
                (string)result.Attribute("testName")!,
                (string)result.Attribute("outcome")!,
                TimeSpan.Parse((string?)result.Attribute("duration") ?? "0", CultureInfo.InvariantCulture),
                ReadDetails(result)
            ),
        ];

    static string ReadDetails(XElement result) =>
        string.Join(
            '\n',
            from text in result.DescendantNodes().OfType<XText>()
            orderby text.Ancestors().Any(element => element.Name.LocalName == "ErrorInfo") descending
            select text.Value
        );
}

/// <summary>The verdict on one suite.</summary>
/// <param name="Problems">One message for each test that did not pass, and for a failure of the suite.</param>
public sealed record SuiteResult(
    string Name,
    IReadOnlyList<TestOutcome> Tests,
    IReadOnlyList<string> Problems,
    TimeSpan Duration
)
{
    const int MaxDetailsLength = 8_000;

    public int Passed => Tests.Count(test => test.HasPassed);

    /// <summary>Requires that every discovered test has passed, and that the suite has exited normally.</summary>
    /// <param name="discovered">The method of each test. A theory may be listed once and have several results.</param>
    public static SuiteResult Judge(
        string name,
        IReadOnlyList<string> discovered,
        IReadOnlyList<TestOutcome> tests,
        ShellResult run,
        TimeSpan duration
    )
    {
        var results = tests.ToLookup(test => test.Method);
        var missing = discovered
            .CountBy(method => method)
            .Where(each => results[each.Key].Count() < each.Value)
            .ToList();
        List<string> problems =
        [
            .. from test in tests
            where !test.HasPassed
            select $"{test.Outcome}: {test.Name}\n{test.Details[..Math.Min(test.Details.Length, MaxDetailsLength)]}",
        ];
        if (missing.Count > 0 || (run.ExitCode != 0 && problems.Count == 0))
            problems.Add(
                $"{name} exited with code {run.ExitCode}, and {missing.Count} test methods have no result."
                    + $" {run.Error}\n"
                    + string.Join('\n', run.Output.Split('\n').TakeLast(40))
            );
        return new(name, tests, problems, duration);
    }

    public override string ToString() =>
        $"{Name, -24} {Passed, 5} passed {Problems.Count, 3} failed {Duration.TotalSeconds, 5:F0} s";
}

/// <summary>The verdict on a run. A run without tests fails.</summary>
public sealed record RunSummary(IReadOnlyList<SuiteResult> Suites)
{
    const int SlowestShown = 10;

    public int Passed => Suites.Sum(suite => suite.Passed);

    public bool HasPassed => Passed > 0 && !Problems.Any();

    IEnumerable<string> Problems => Suites.SelectMany(suite => suite.Problems);

    public override string ToString()
    {
        var slowest = Suites
            .SelectMany(suite => suite.Tests)
            .OrderByDescending(test => test.Duration)
            .Take(SlowestShown)
            .Select(test => $"{test.Duration.TotalSeconds, 6:F0} s  {test.Method}\n");
        return $"\nThe slowest tests:\n{string.Concat(slowest)}{string.Concat(Problems.Select(text => $"\n{text}\n"))}"
            + $"\n{Passed} passed, {Problems.Count()} failed{string.Concat(Problems.Select(Abridge))}";
    }

    /// <summary>Repeats a failure without its logs, because CI systems show only the end of the output.</summary>
    static string Abridge(string problem)
    {
        var lines = problem.Split('\n').Where(line => !line.StartsWith('{') && !line.StartsWith("--- ", Ordinal));
        var frames = lines.Where(line => line.Contains(".cs:line ", Ordinal)).Select(line => line.Split(" in ")[^1]);
        return string.Concat(lines.Take(4).Concat(frames.Take(3)).Select(line => $"\n{Shorten(line, 240)}")) + "\n";
    }

    static string Shorten(string text, int length) => text[..Math.Min(text.Length, length)];
}
