using System.ComponentModel;
using System.Diagnostics;

namespace Operator.Cli.Platform;

/// <summary>A child process that is killed on disposal, so that it does not outlive the command.</summary>
sealed class ChildProcess : IDisposable
{
    /// <summary>Finds the program on <c>PATH</c> and starts it.</summary>
    /// <param name="installHint">The advice to include in the error if the program is not installed.</param>
    public ChildProcess(ProcessStartInfo start, string installHint)
    {
        // Process.Start would search the working directory first, which may contain untrusted files such as manifests.
        start.FileName = Find(start.FileName)
            ?? throw new PluginException($"{start.FileName} is not on PATH; {installHint}");
        try
        {
            Process = Process.Start(start)!;
        }
        catch (Win32Exception error)
        {
            throw new PluginException(error.Message);
        }
    }

    public Process Process { get; }

    public static string? Find(string program) =>
        (Environment.GetEnvironmentVariable("PATH") ?? "")
            .Split(':')
            .Where(Path.IsPathRooted)
            .Select(directory => Path.Combine(directory, program))
            .FirstOrDefault(File.Exists);

    public void Dispose()
    {
        Process.Kill();
        Process.Dispose();
    }
}
