namespace Store.Server.Tests;

/// <summary>Runs commands to completion.</summary>
static class Commands
{
    public static async Task<(int ExitCode, string Output, string Error)> RunAsync(
        string file,
        string[] arguments,
        string? input,
        CancellationToken cancellationToken,
        params (string, string)[] environment
    )
    {
        var variables = environment.ToDictionary(StringComparer.Ordinal);
        var result = await Shell.RunAsync(
            file,
            arguments,
            variables,
            TimeSpan.FromMinutes(5),
            input,
            cancellationToken
        );
        return (result.ExitCode, result.Output, result.Error);
    }

    /// <summary>Runs a store command on a pseudoterminal. The returned output includes standard error.</summary>
    public static Task<(int ExitCode, string Output, string Error)> OnTerminalAsync(
        string command,
        string input,
        CancellationToken cancellationToken,
        params (string, string)[] environment
    ) =>
        RunAsync(
            "script",
            ["--quiet", "--return", "--command", $"{Binaries.Store} {command}", "/dev/null"],
            input,
            cancellationToken,
            [("TERM", "xterm"), .. environment]
        );
}
