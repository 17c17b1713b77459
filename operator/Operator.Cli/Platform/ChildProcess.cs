using System.ComponentModel;
using System.Diagnostics;

namespace Operator.Cli.Platform;

/// <summary>A process that does not outlive the command.</summary>
sealed class ChildProcess : IDisposable
{
    /// <param name="remedy">What to do if the program is not installed.</param>
    public ChildProcess(ProcessStartInfo start, string remedy)
    {
        // Process.Start would look in the working directory first, which may hold untrusted manifests.
        start.FileName = Find(start.FileName)
            ?? throw new PluginException($"{start.FileName} is not on PATH; {remedy}");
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
