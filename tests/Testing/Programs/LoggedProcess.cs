using System.Diagnostics;
using System.Runtime.InteropServices;
using System.Text;

namespace Testing;

/// <summary>
/// A server that a test runs in the background. If the test fails, its output shows the server's log and exit code.
/// </summary>
public sealed partial class LoggedProcess : IDisposable
{
    const int SigTerm = 15;
    const int SigCont = 18;
    const int SigStop = 19;

    readonly string name;
    readonly StringBuilder log = new();
    readonly Process process;
    string? finalState;

    /// <summary>Starts the program.</summary>
    /// <param name="name">The name in messages, such as "Store member m0".</param>
    /// <param name="onLine">Also receives each line of the standard output and the standard error.</param>
    public LoggedProcess(string name, ProcessStartInfo program, Action<string>? onLine = null)
    {
        this.name = name;
        (program.RedirectStandardOutput, program.RedirectStandardError) = (true, true);
        process = Shell.Start(program);
        process.OutputDataReceived += Append;
        process.ErrorDataReceived += Append;
        process.BeginOutputReadLine();
        process.BeginErrorReadLine();
        ChildProcessCleanup.Register(process);
        ShowProcessesOnFailureAttribute.Register(this);

        void Append(object sender, DataReceivedEventArgs line)
        {
            if (line.Data is null)
                return;
            lock (log)
            {
                log.Append(line.Data).Append('\n');
                onLine?.Invoke(line.Data);
            }
        }
    }

    public int Id => process.Id;

    /// <summary>The standard input, if it was redirected.</summary>
    public StreamWriter Input => process.StandardInput;

    public bool IsRunning => !IsDisposed && !process.HasExited;

    public bool IsDisposed => finalState is not null;

    public int ExitCode => process.ExitCode;

    /// <summary>The user and system CPU time since the process started.</summary>
    public TimeSpan CpuTime
    {
        get
        {
            process.Refresh();
            return process.TotalProcessorTime;
        }
    }

    public string Log
    {
        get
        {
            lock (log)
                return log.ToString();
        }
    }

    /// <summary>Kills the process with SIGKILL. Data that it did not sync remains in the page cache.</summary>
    public void Kill()
    {
        if (IsRunning)
            process.Kill();
        process.WaitForExit();
    }

    public void Terminate() => Signal(SigTerm);

    /// <summary>Sends SIGSTOP, and waits until the process has stopped.</summary>
    /// <remarks>All threads keep running until the one that receives the signal is scheduled.</remarks>
    public void Pause()
    {
        Signal(SigStop);
        if (!SpinWait.SpinUntil(() => !IsRunning || IsStopped, Wait.DefaultTimeout))
            throw new TimeoutException($"{name} did not stop after SIGSTOP.");
    }

    public void Resume() => Signal(SigCont);

    /// <summary>Waits until the process has exited and its log is complete, and returns the exit code.</summary>
    /// <exception cref="TimeoutException">The process is still running.</exception>
    public async Task<int> WaitForExitAsync(TimeSpan within)
    {
        using var deadline = new CancellationTokenSource(within);
        try
        {
            await process.WaitForExitAsync(deadline.Token);
            return ExitCode;
        }
        catch (OperationCanceledException)
        {
            throw new TimeoutException($"{name} did not exit within {within.TotalSeconds} s.");
        }
    }

    /// <summary>Returns the name, the exit code and the end of the log.</summary>
    public string Describe(int lines = 40) =>
        $"--- {name} {finalState ?? State}\n{string.Join('\n', Log.Split('\n').TakeLast(lines))}";

    public void Dispose()
    {
        if (IsDisposed)
            return;
        var state = State;
        Kill();
        finalState = state;
        process.Dispose();
    }

    bool IsStopped => File.ReadAllText($"/proc/{Id}/stat").Contains(") T ", StringComparison.Ordinal);

    string State => process.HasExited ? $"exited with code {ExitCode}" : "was running";

    void Signal(int signal)
    {
        if (IsRunning && kill(Id, signal) != 0)
            throw new InvalidOperationException($"kill -{signal} {Id} failed: errno {Marshal.GetLastPInvokeError()}");
    }

    [LibraryImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int kill(int pid, int signal);
}
