using System.Diagnostics;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>
/// A running <c>store migrate</c> process that copies an etcd member into the data directory of a store member.
/// </summary>
sealed class MigrateProcess : IAsyncDisposable
{
    static readonly TimeSpan WaitTimeout = TimeSpan.FromSeconds(60);

    readonly LoggedProcess process;

    /// <param name="extraFlags">Additional flags. If a flag is repeated, the last value wins.</param>
    public MigrateProcess(MemberProcess etcd, MemberProcess store, string token, params string[] extraFlags)
    {
        // A shell makes its background jobs ignore SIGINT, which the migration would inherit.
        var start = new ProcessStartInfo(
            "env",
            [
                "--default-signal=INT",
                Binaries.Store,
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
        };
        process = new("store migrate", start);
    }

    public string Output => process.Log;

    /// <param name="times">The number of times that the text must appear in the output.</param>
    public async Task WaitForOutputAsync(string text, int times = 1)
    {
        await Wait.UntilAsync(() => Output.Split(text).Length > times || !process.IsRunning, WaitTimeout, text);
        Assert.True(Output.Split(text).Length > times, $"store migrate did not print '{text}'. Output:\n{Output}");
    }

    /// <summary>
    /// Requests the switchover. If the process has already exited, its exit code and output explain why.
    /// </summary>
    public async Task SwitchAsync()
    {
        try
        {
            await process.Input.WriteLineAsync();
        }
        catch (IOException) { }
    }

    /// <param name="signal">A signal name that <c>kill</c> accepts, such as STOP.</param>
    public void Signal(string signal) =>
        Shell.Run("kill", $"-{signal}", process.Id.ToString(System.Globalization.CultureInfo.InvariantCulture));

    /// <summary>Waits for the process to exit and returns its exit code.</summary>
    public Task<int> WaitForExitAsync() => process.WaitForExitAsync(WaitTimeout);

    public ValueTask DisposeAsync()
    {
        process.Dispose();
        return ValueTask.CompletedTask;
    }
}
