using System.Diagnostics;
using Xunit;

namespace Operator.Tests;

static class Helm
{
    /// <summary>Returns the exit code and standard output, followed by standard error if Helm failed.</summary>
    public static async Task<(int Code, string Output)> RunAsync(params string[] arguments)
    {
        var helm = (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(Path.PathSeparator)
            .Select(directory => Path.Combine(directory, "helm"))
            .FirstOrDefault(File.Exists);
        Assert.SkipUnless(helm is not null, "helm is not installed; see https://helm.sh/docs/intro/install");
        using var process = Process.Start(
            new ProcessStartInfo(helm!, arguments) { RedirectStandardOutput = true, RedirectStandardError = true }
        )!;
        var (output, error) = (process.StandardOutput.ReadToEndAsync(), process.StandardError.ReadToEndAsync());
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return (process.ExitCode, await output + (process.ExitCode == 0 ? "" : await error));
    }
}
