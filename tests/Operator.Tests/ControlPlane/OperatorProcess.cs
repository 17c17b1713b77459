using System.Diagnostics;
using System.Globalization;

namespace Operator.Tests;

/// <summary>Runs an operator process that watches one namespace.</summary>
sealed class OperatorProcess : IAsyncDisposable
{
    readonly Process process;
    readonly List<string> log = [];

    /// <summary>Starts the process.</summary>
    /// <param name="environment">Variables to add to the inherited environment.</param>
    public OperatorProcess(
        string identity,
        string @namespace,
        params IEnumerable<KeyValuePair<string, string?>> environment
    )
    {
        (Identity, MetricsPort) = (identity, Ports.Allocate());
        var program = Path.Combine(AppContext.BaseDirectory, "store-operator.dll");
        var start = new ProcessStartInfo(
            "dotnet",
            [
                program,
                $"--identity={identity}",
                $"--watch-namespaces={@namespace}",
                $"--lease-namespace={@namespace}",
                "--default-image=localhost/store:dev",
                $"--metrics-port={MetricsPort}",
                $"--health-port={Ports.Allocate()}",
            ]
        )
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };
        foreach (var (name, value) in environment)
            start.Environment[name] = value;
        process = Process.Start(start)!;
        process.OutputDataReceived += (_, line) => AppendLog(line.Data);
        process.ErrorDataReceived += (_, line) => AppendLog(line.Data);
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public string Identity { get; }

    public int MetricsPort { get; }

    public string Log
    {
        get
        {
            lock (log)
                return string.Join('\n', log);
        }
    }

    /// <summary>Returns the current and peak resident memory in bytes, as reported by the kernel.</summary>
    public (long Resident, long Peak) ReadMemory()
    {
        var lines = File.ReadAllLines($"/proc/{process.Id}/status");
        // "VmHWM:	  104532 kB"
        long Of(string name) =>
            long.Parse(
                lines
                    .Single(line => line.StartsWith(name, StringComparison.Ordinal))
                    .Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)[1],
                CultureInfo.InvariantCulture
            ) << 10;
        return (Of("VmRSS:"), Of("VmHWM:"));
    }

    public void Kill() => process.Kill();

    public async ValueTask DisposeAsync()
    {
        if (!process.HasExited)
            process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
    }

    void AppendLog(string? line)
    {
        if (line is null)
            return;
        lock (log)
            log.Add(line);
    }
}
