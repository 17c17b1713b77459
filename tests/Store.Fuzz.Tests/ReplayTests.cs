using System.Diagnostics;
using Xunit;

[assembly: Tier2]

namespace Store.Fuzz.Tests;

public sealed class ReplayTests
{
    [Fact]
    public async Task All_seeds_and_regression_inputs_replay_without_findings()
    {
        var token = TestContext.Current.CancellationToken;
        // Both projects build into tests/PROJECT/bin/CONFIGURATION/FRAMEWORK.
        var tests = Path.GetFullPath("../../../..", AppContext.BaseDirectory);
        var build = Path.GetRelativePath(Path.Combine(tests, "Store.Fuzz.Tests"), AppContext.BaseDirectory);
        var findings = Path.Combine(tests, "Store.Fuzz", "Findings");
        var start = new ProcessStartInfo(Path.Combine(tests, "Store.Fuzz", build, "Store.Fuzz"), ["replay", findings])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        using var replay = Process.Start(start)!;
        var errors = replay.StandardError.ReadToEndAsync(token);
        var output = await replay.StandardOutput.ReadToEndAsync(token);
        await replay.WaitForExitAsync(token);

        var lines = output.Split('\n');
        var failures = lines.Where((_, i) => lines.Skip(i).Take(2).Any(IsFailure) || i >= lines.Length - 2);
        Assert.True(replay.ExitCode == 0, $"{string.Join('\n', failures)}\n{await errors}");
        foreach (var file in Directory.GetFiles(findings, "*", SearchOption.AllDirectories))
            Assert.Contains(Path.GetRelativePath(findings, file), lines);
    }

    static bool IsFailure(string line) =>
        line.StartsWith("FAILED", StringComparison.Ordinal) || line.StartsWith("   at ", StringComparison.Ordinal);
}
