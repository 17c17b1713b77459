using System.Diagnostics;
using System.Text;
using LocalCluster;

namespace EndToEnd.Tests;

/// <summary>
/// A running <c>store migrate</c> process that copies an etcd member into the data directory of a store member.
/// </summary>
sealed class MigrateProcess : IAsyncDisposable
{
    static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    readonly Process process;
    readonly StringBuilder output = new();

    public MigrateProcess(MemberProcess etcd, MemberProcess store, string token, params string[] extraFlags)
        : this(etcd, store, token, new Dictionary<string, string>(), extraFlags) { }

    /// <param name="extraFlags">Additional flags. If a flag is repeated, the last value wins.</param>
    public MigrateProcess(
        MemberProcess etcd,
        MemberProcess store,
        string token,
        IReadOnlyDictionary<string, string> environment,
        params string[] extraFlags
    )
    {
        process = new()
        {
            StartInfo = new(
                Binaries.Store,
                [
                    "migrate",
                    $"--from={etcd.ClientUrl}",
                    $"--data-dir={store.DataDirectory}",
                    $"--name={store.Name}",
                    $"--initial-advertise-peer-urls={store.PeerUrl}",
                    $"--initial-cluster-token={token}",
                    .. extraFlags,
                ]
            )
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
            },
        };
        foreach (var (name, value) in environment)
            process.StartInfo.Environment[name] = value;
        process.OutputDataReceived += (_, line) => AppendLine(line.Data);
        process.ErrorDataReceived += (_, line) => AppendLine(line.Data);
        process.Start();
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
    }

    public string Output
    {
        get
        {
            lock (output)
                return output.ToString();
        }
    }

    /// <param name="times">The number of times that the text must appear in the output.</param>
    public async Task WaitForOutputAsync(string text, CancellationToken cancellationToken, int times = 1)
    {
        var began = Stopwatch.StartNew();
        while (Output.Split(text).Length <= times)
        {
            if (process.HasExited || began.Elapsed > WaitTimeout)
                throw new TimeoutException($"store migrate did not print '{text}'. Output:\n{Output}");
            await Task.Delay(20, cancellationToken);
        }
    }

    /// <summary>
    /// Requests the switchover. If the process has already exited, its exit code and output explain why.
    /// </summary>
    public async Task SwitchAsync()
    {
        try
        {
            await process.StandardInput.WriteLineAsync();
        }
        catch (IOException) { }
    }

    /// <param name="signal">A signal name that <c>kill</c> accepts, such as STOP.</param>
    public void Signal(string signal) =>
        Shell.Run("kill", $"-{signal}", process.Id.ToString(System.Globalization.CultureInfo.InvariantCulture));

    /// <summary>Waits for the process to exit and returns its exit code.</summary>
    public async Task<int> WaitForExitAsync(CancellationToken cancellationToken)
    {
        await process.WaitForExitAsync(cancellationToken).WaitAsync(WaitTimeout, cancellationToken);
        return process.ExitCode;
    }

    public async ValueTask DisposeAsync()
    {
        if (!process.HasExited)
            process.Kill();
        await process.WaitForExitAsync();
        process.Dispose();
    }

    void AppendLine(string? line)
    {
        lock (output)
            output.Append(line).Append('\n');
    }
}
