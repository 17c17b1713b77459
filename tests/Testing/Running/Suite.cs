using System.Diagnostics;
using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Testing.Running;

/// <summary>Runs the selected tests of one suite exactly once.</summary>
/// <param name="executable">The path of the suite's program.</param>
/// <param name="directory">The directory for the suite's log and TRX report.</param>
public sealed partial class Suite(string executable, Selection selection, string directory)
{
    /// <summary>The exit code of Microsoft.Testing.Platform if no test is selected.</summary>
    const int NoTests = 8;

    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(50);

    readonly string name = Path.GetFileName(executable);

    [GeneratedRegex(@"^  (\w+(?:[.+]\w+)+)", RegexOptions.Multiline)]
    static partial Regex ListedMethod { get; }

    /// <param name="options">Additional command-line options, such as filters.</param>
    public async Task<SuiteResult> RunAsync(IReadOnlyList<string> options)
    {
        var (elapsed, report) = (Stopwatch.StartNew(), Path.Combine(directory, $"{name}.trx"));
        File.Delete(report);
        var listing = await StartAsync(["--list-tests", .. options]);
        List<string> discovered = [.. ListedMethod.Matches(listing.Output).Select(match => match.Groups[1].Value)];
        if (listing.ExitCode is not (0 or NoTests))
            return new(name, [], [$"Listing the tests failed: {listing}"], elapsed.Elapsed);
        if (discovered.Count == 0)
            return new(name, [], [], elapsed.Elapsed);
        string[] reporting = ["--report-xunit-trx", "--report-xunit-trx-filename", $"{name}.trx"];
        var run = await StartAsync([
            .. reporting,
            "--results-directory",
            directory,
            "--output",
            "Detailed",
            .. options,
        ]);
        // A suite that is killed leaves no report, or an empty one.
        List<TestOutcome> tests = new FileInfo(report) is { Exists: true, Length: > 0 }
            ? TestOutcome.ReadAll(XDocument.Load(report))
            : [];
        return SuiteResult.Judge(name, discovered, tests, run, elapsed.Elapsed);
    }

    /// <summary>Runs the suite, and writes its output to a log while it runs.</summary>
    async Task<ShellResult> StartAsync(IEnumerable<string> arguments)
    {
        var start = new ProcessStartInfo(executable, [.. arguments, "--ansi", "off", "--progress", "off"])
        {
            Environment = { [Selection.Variable] = selection.ToString() },
            RedirectStandardInput = true,
        };
        await using var log = new StreamWriter(Path.Combine(directory, $"{name}.log")) { AutoFlush = true };
        using var process = new LoggedProcess(name, start, log.WriteLine);
        try
        {
            return new(name, await process.WaitForExitAsync(Timeout), process.Log, "");
        }
        catch (TimeoutException timeout)
        {
            return new(name, -1, process.Log, timeout.Message);
        }
    }
}
