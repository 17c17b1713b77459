using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;

namespace EndToEnd.Tests;

/// <summary>
/// Runs a bash shell in an empty directory and a private network namespace. The documented commands can therefore use
/// their real ports and addresses without affecting other processes. When the shell is terminated, so is every process
/// that it started.
/// </summary>
sealed partial class Terminal : IAsyncDisposable
{
    const char EndOfCommand = '\u0001';

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("page-");
    readonly Process bash;

    Terminal()
    {
        var start = new ProcessStartInfo(
            "unshare",
            ["--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc", "bash"]
        )
        {
            WorkingDirectory = directory.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        string[] programs = [Path.GetDirectoryName(Binaries.Store)!, Path.GetDirectoryName(Binaries.Etcdctl)!];
        start.Environment["PATH"] = string.Join(':', [.. programs, Environment.GetEnvironmentVariable("PATH")]);
        bash = Shell.Start(start);
    }

    /// <exception cref="IOException">The current user may not create a network namespace.</exception>
    public static async Task<Terminal> OpenAsync(CancellationToken cancellationToken)
    {
        var terminal = new Terminal();
        const string network = "ip link set lo up && for i in 1 2 3; do ip addr add 10.0.0.$i/24 dev lo; done";
        try
        {
            if (await terminal.RunAsync($"exec 2>&1; {network}", cancellationToken) is { Length: > 0 } error)
                throw new IOException($"documentation tests require a private network namespace: {error}");
            return terminal;
        }
        catch
        {
            await terminal.DisposeAsync();
            throw;
        }
    }

    /// <returns>The output of the command, without etcdctl's log lines.</returns>
    public async Task<string> RunAsync(string command, CancellationToken cancellationToken)
    {
        try
        {
            await bash.StandardInput.WriteAsync($"{{ {command}\n}} </dev/null; printf '\\1'\n");
            await bash.StandardInput.FlushAsync(cancellationToken);
        }
        catch (IOException)
        {
            // The shell has already exited. The reason is read below.
        }
        var output = new StringBuilder();
        var buffer = new char[4096];
        while (output is [] or not [.., EndOfCommand])
        {
            var read = await bash.StandardOutput.ReadAsync(buffer, cancellationToken);
            if (read == 0)
                throw new IOException($"unshare failed to start a shell in a private network namespace: {output}");
            output.Append(buffer, 0, read);
        }
        return LogLine().Replace(output.ToString(0, output.Length - 1), "");
    }

    /// <summary>Returns the end of each log file in the directory, which is deleted with the terminal.</summary>
    public string ReadLogs() =>
        string.Concat(
            directory
                .EnumerateFiles("*.log")
                .Select(log => $"\n--- {log.Name}:\n{string.Join('\n', File.ReadLines(log.FullName).TakeLast(20))}")
        );

    public async ValueTask DisposeAsync()
    {
        bash.Kill(entireProcessTree: true);
        await bash.WaitForExitAsync();
        bash.Dispose();
        directory.Delete(recursive: true);
    }

    [GeneratedRegex("""^\{"level":"(?:info|warn)".*\n""", RegexOptions.Multiline)]
    private static partial Regex LogLine();
}
