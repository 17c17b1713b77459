using System.Diagnostics;
using System.Text;

namespace Store.Telemetry.Logging;

/// <summary>
/// Writes the final output of the process. A blocked output stream does not prevent the process from exiting.
/// </summary>
public static class ProcessExit
{
    /// <summary>Prints one line to standard error, waiting at most <see cref="QueuedOutput.FlushTimeout"/>.</summary>
    public static void Print(string message, string program = "store")
    {
        var line = Encoding.UTF8.GetBytes($"{program}: {message}\n");
        var writer = new Thread(() => StandardStream.Error.TryWrite(line)) { IsBackground = true };
        writer.Start();
        writer.Join(QueuedOutput.FlushTimeout);
    }

    /// <summary>Runs <paramref name="flush"/> before an unhandled exception aborts the process.</summary>
    public static void FlushOnCrash(Action flush) =>
        AppDomain.CurrentDomain.UnhandledException += (_, _) =>
        {
            flush();
            // The runtime prints the exception next. That write blocks forever if standard error is a full pipe.
            new Thread(KillAfterTimeout) { IsBackground = true }.Start();
        };

    static void KillAfterTimeout()
    {
        Thread.Sleep(QueuedOutput.FlushTimeout);
        using var self = Process.GetCurrentProcess();
        self.Kill();
    }
}
