using System.Diagnostics;
using Xunit;

namespace Operator.Tests;

sealed record PluginResult(int ExitCode, string Output, string Error);

/// <summary>
/// Runs the plugin with a temporary directory at the front of the PATH. A kubectl wrapper in that directory records its
/// arguments and calls the real kubectl. The wrapper does not pass on port-forward commands, because they would require
/// a node.
/// </summary>
sealed class PluginSandbox : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("plugin-");
    readonly string @namespace;

    public PluginSandbox(string @namespace)
    {
        this.@namespace = @namespace;
        Directory.CreateDirectory(At("tmp"));
        File.WriteAllText(At("calls"), "");
        Install("kubectl-storecluster", $"exec '{AppContext.BaseDirectory}kubectl-storecluster' \"$@\"");
        Install(
            "kubectl",
            $"""
            echo "$*" >>'{At("calls")}'
            case "$*" in *port-forward*) echo "Forwarding from 127.0.0.1:$(cat '{At(
                "port"
            )}') -> 2379"; exec sleep 60;; esac
            exec '{Cli.Platform.ChildProcess.Find("kubectl")}' "$@"
            """
        );
    }

    static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>The command lines that kubectl has received.</summary>
    public string Calls => File.ReadAllText(At("calls"));

    public string At(string name) => Path.Combine(directory.FullName, name);

    public void Install(string program, string script)
    {
        File.WriteAllText(At(program), $"#!/bin/sh\n{script}\n");
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(
                At(program),
                UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute
            );
    }

    public void ForwardTo(int port) => File.WriteAllText(At("port"), $"{port}");

    /// <summary>Runs a plugin command in the test's namespace.</summary>
    public Task<PluginResult> RunAsync(string arguments, string input = "") => FinishAsync(Start(arguments), input);

    public Process Start(string arguments) => StartShell($"exec kubectl-storecluster -n {@namespace} {arguments}");

    public Process StartShell(string command)
    {
        var start = new ProcessStartInfo("sh", ["-c", command])
        {
            WorkingDirectory = directory.FullName,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        start.Environment["PATH"] = $"{directory.FullName}:{Environment.GetEnvironmentVariable("PATH")}";
        start.Environment["TMPDIR"] = At("tmp");
        return Process.Start(start)!;
    }

    public static async Task<PluginResult> FinishAsync(Process process, string input = "")
    {
        using (process)
        {
            var (output, error) = (
                process.StandardOutput.ReadToEndAsync(Cancellation),
                process.StandardError.ReadToEndAsync(Cancellation)
            );
            await process.StandardInput.WriteAsync(input);
            process.StandardInput.Close();
            try
            {
                await process.WaitForExitAsync(Cancellation).WaitAsync(TimeSpan.FromMinutes(2), Cancellation);
                return new(process.ExitCode, await output, await error);
            }
            finally
            {
                process.Kill(entireProcessTree: true);
            }
        }
    }

    public void Dispose() => directory.Delete(recursive: true);
}
