using System.Diagnostics;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>A command that runs on a <see cref="KubeadmHost"/>. Disposing it kills the command.</summary>
sealed class HostProcess(Process process) : IDisposable
{
    /// <summary>Returns the next line of output, or <c>null</c> after the last one.</summary>
    /// <exception cref="TimeoutException">The command printed nothing for six minutes.</exception>
    public Task<string?> ReadLineAsync() =>
        process
            .StandardOutput.ReadLineAsync()
            .WaitAsync(TimeSpan.FromMinutes(6), TestContext.Current.CancellationToken);

    public async Task<int> WaitForExitAsync()
    {
        await process.WaitForExitAsync(TestContext.Current.CancellationToken);
        return process.ExitCode;
    }

    /// <summary>Sends SIGKILL to the command and its descendants.</summary>
    public void Kill() => process.Kill(entireProcessTree: true);

    public void Dispose()
    {
        Kill();
        process.Dispose();
    }
}
