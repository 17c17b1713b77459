using System.ComponentModel;
using System.Diagnostics;

namespace Testing;

/// <summary>The result of running a program.</summary>
/// <param name="CommandLine">The command line, for use in messages.</param>
/// <param name="Output">The standard output.</param>
/// <param name="Error">The standard error.</param>
public sealed record ShellResult(string CommandLine, int ExitCode, string Output, string Error)
{
    public ShellResult Succeeded() =>
        ExitCode == 0 ? this : throw new InvalidOperationException($"{CommandLine}: {this}");

    public override string ToString() => $"exit {ExitCode}\n{Output}{Error}";
}

/// <summary>Runs programs in the repository root, as a user would, and captures their output.</summary>
public static class Shell
{
    const int NoSuchFile = 2;

    public static ShellResult Run(string program, params string[] arguments) =>
        RunAsync(program, arguments, null, TimeSpan.FromSeconds(120)).GetAwaiter().GetResult();

    /// <summary>Starts a program without waiting for it.</summary>
    /// <exception cref="FileNotFoundException">The program is not on the PATH.</exception>
    public static Process Start(ProcessStartInfo program)
    {
        try
        {
            return Process.Start(program)!;
        }
        catch (Win32Exception e) when (e.NativeErrorCode == NoSuchFile)
        {
            throw new FileNotFoundException(
                $"{program.FileName} was not found. `make test-prerequisites` installs it."
            );
        }
    }

    /// <summary>Runs a program to completion.</summary>
    /// <param name="environment">Variables to add to the inherited environment.</param>
    /// <exception cref="TimeoutException">The program did not exit in time and was killed.</exception>
    /// <exception cref="FileNotFoundException">The program is not on the PATH.</exception>
    public static async Task<ShellResult> RunAsync(
        string program,
        IEnumerable<string> arguments,
        IReadOnlyDictionary<string, string>? environment,
        TimeSpan timeout,
        string? input = null,
        CancellationToken cancellationToken = default
    )
    {
        var start = new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Repository.Root,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            RedirectStandardInput = true,
        };
        foreach (var (name, value) in environment ?? new Dictionary<string, string>(StringComparer.Ordinal))
            start.Environment[name] = value;
        using var process = Start(start);
        var output = process.StandardOutput.ReadToEndAsync(CancellationToken.None);
        var error = process.StandardError.ReadToEndAsync(CancellationToken.None);
        if (input is not null)
            await process.StandardInput.WriteAsync(input);
        process.StandardInput.Close();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        deadline.CancelAfter(timeout);
        var line = $"{program} {string.Join(' ', start.ArgumentList)}";
        try
        {
            await process.WaitForExitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            process.Kill(entireProcessTree: true);
            throw new TimeoutException(
                $"{line} did not exit within {timeout.TotalSeconds} s\n{await output}{await error}"
            );
        }
        return new ShellResult(line, process.ExitCode, await output, await error);
    }
}
