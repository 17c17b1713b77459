using Xunit;

namespace Operator.Tests;

static class Helm
{
    public static Task<ShellResult> TryAsync(params string[] arguments)
    {
        Prerequisite.RequireTier2("Helm");
        var cancellation = TestContext.Current.CancellationToken;
        return Shell.RunAsync("helm", arguments, null, TimeSpan.FromMinutes(10), cancellationToken: cancellation);
    }

    /// <summary>Returns the exit code and standard output, followed by standard error if Helm failed.</summary>
    public static async Task<(int Code, string Output)> RunAsync(params string[] arguments)
    {
        var result = await TryAsync(arguments);
        return (result.ExitCode, result.Output + (result.ExitCode == 0 ? "" : result.Error));
    }
}
