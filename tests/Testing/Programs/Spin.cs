using System.Text.RegularExpressions;

namespace Testing;

/// <summary>The result of a search that either visited every state or found a counterexample.</summary>
/// <param name="Violation">The expression of the failed assertion, or <c>null</c> if all assertions hold.</param>
/// <param name="Report">The verifier's statistics, followed by the model's output for the counterexample.</param>
public sealed record SpinResult(string? Violation, string Report);

/// <summary>Checks the assertions of a Promela model exhaustively, with Debian's spin and gcc packages.</summary>
public static partial class Spin
{
    const int MemoryLimitMegabytes = 2048;

    static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Generates, compiles and runs the verifier of a model.</summary>
    /// <param name="model">The path of the model, which must not include other files.</param>
    /// <param name="definitions">Preprocessor definitions, each in the form <c>NAME</c> or <c>NAME=VALUE</c>.</param>
    /// <param name="optimize">Whether to optimize the verifier, which takes longer than a small search.</param>
    /// <exception cref="InvalidOperationException">
    /// The model is invalid or deadlocks, or the search reached its depth or memory limit.
    /// </exception>
    public static async Task<SpinResult> CheckAsync(string model, IEnumerable<string> definitions, bool optimize)
    {
        Prerequisite.RequireTier2("spin");
        var directory = Directory.CreateTempSubdirectory("spin-");
        try
        {
            var file = Path.GetFileName(model);
            File.Copy(model, Path.Combine(directory.FullName, file));
            string[] spin = ["spin", .. definitions.Select(definition => $"-D{definition}")];
            await RunAsync(directory, [.. spin, "-a", file]);
            string[] options = [optimize ? "-O1" : "-O0", "-DSAFETY", "-DNOREDUCE", $"-DMEMLIM={MemoryLimitMegabytes}"];
            await RunAsync(directory, ["gcc", .. options, "-w", "-o", "pan", "pan.c"]);

            // The verifier exits with code 0 after a violation or an incomplete search, so its report is parsed.
            var report = await RunAsync(directory, ["./pan", "-n", "-w22"]);
            if (FailedAssertion().Match(report) is { Success: true } assertion)
            {
                var trace = await RunAsync(directory, [.. spin, "-t", "-B", "-T", file]);
                return new SpinResult(assertion.Groups[1].Value, report + trace);
            }
            if (!IsComplete(report))
                throw new InvalidOperationException($"The search of {file} is incomplete:\n{report}");
            return new SpinResult(Violation: null, report);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    static bool IsComplete(string report) =>
        report.Contains("Full statespace search", StringComparison.Ordinal)
        && report.Contains("errors: 0", StringComparison.Ordinal)
        && !ReachedLimit().IsMatch(report);

    /// <summary>Runs a command in a directory, because Spin writes its files to the working directory.</summary>
    static async Task<string> RunAsync(DirectoryInfo directory, string[] command)
    {
        var result = await Shell.RunAsync("env", ["-C", directory.FullName, .. command], null, StepTimeout);
        return result.Succeeded().Output;
    }

    [GeneratedRegex(@"assertion violated (.+) \(at depth \d+\)")]
    private static partial Regex FailedAssertion();

    [GeneratedRegex("Search not completed|max search depth too small|MEMLIM bound|out of memory")]
    private static partial Regex ReachedLimit();
}
