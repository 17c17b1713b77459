using System.Diagnostics;

namespace Chaos.Tests;

/// <summary>A process that is restarted whenever it exits, as by systemd.</summary>
sealed class Service(string name, Func<ProcessStartInfo> program, History history, string logDirectory) : IDisposable
{
    readonly Lock gate = new();
    readonly StreamWriter log = new(Path.Combine(logDirectory, $"{name}.log")) { AutoFlush = true };
    LoggedProcess? process;

    /// <summary>Decides whether an injected fault explains an exit code. Any other exit is a crash.</summary>
    public Func<int, bool> MayExit { get; init; } = _ => false;

    public void Start()
    {
        lock (gate)
            process ??= new(name, program(), line => log.WriteLine($"{history.Now.TotalSeconds:F3} {line}"));
    }

    public void RestartIfExited()
    {
        lock (gate)
        {
            if (process is not { IsRunning: false })
                return;
            Kill();
            Start();
        }
    }

    /// <summary>Sends SIGKILL. The process stays down until <see cref="Start"/>.</summary>
    public void Kill()
    {
        lock (gate)
        {
            if (process is { IsRunning: false })
                RecordExit(process);
            process?.Dispose();
            process = null;
        }
    }

    /// <summary>Sends SIGTERM and waits for the exit. The process stays down until <see cref="Start"/>.</summary>
    public async Task StopAsync()
    {
        // The signal itself ends a process that has not installed its handler yet.
        const int terminated = 143;
        LoggedProcess stopping;
        lock (gate)
            (stopping, process) = (process!, null);
        using (stopping)
        {
            stopping.Terminate();
            if (await stopping.WaitForExitAsync(Wait.DefaultTimeout) is not (0 or terminated))
                RecordExit(stopping);
        }
    }

    public void Pause()
    {
        lock (gate)
            process?.Pause();
    }

    public void Resume()
    {
        lock (gate)
            process?.Resume();
    }

    public void Dispose()
    {
        Kill();
        log.Dispose();
    }

    void RecordExit(LoggedProcess exited)
    {
        exited.Kill(); // Waits for the rest of the output.
        history.Note($"{name} exited with code {exited.ExitCode}");
        if (!MayExit(exited.ExitCode))
            history.Failures.Enqueue(new(Guarantee.NoCrash, history.Now, exited.Describe(lines: 12)));
    }
}
