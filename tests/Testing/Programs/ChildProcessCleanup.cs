using System.Diagnostics;
using System.Runtime.InteropServices;

namespace Testing;

/// <summary>
/// Kills the registered child processes when this process exits, including on Ctrl-C and SIGTERM, so that a test run
/// leaves no servers behind.
/// </summary>
public static class ChildProcessCleanup
{
    static readonly List<Process> Started = [];
    static readonly PosixSignalRegistration[] Signals =
    [
        PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => KillAll()),
        PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => KillAll()),
    ];

    static ChildProcessCleanup() =>
        AppDomain.CurrentDomain.ProcessExit += (_, _) =>
        {
            KillAll();
            GC.KeepAlive(Signals);
        };

    public static void Register(Process process)
    {
        lock (Started)
            Started.Add(process);
    }

    static void KillAll()
    {
        lock (Started)
        {
            foreach (var process in Started)
            {
                try
                {
                    process.Kill();
                }
                catch (InvalidOperationException)
                {
                    // The process has already exited or was disposed by its owner.
                }
            }
        }
    }
}
