using System.Runtime.InteropServices;

namespace Store.Cli.Invocations;

/// <summary>
/// Converts SIGTERM and SIGINT into cancellation. A second signal does not kill the process, because shutdown time is
/// bounded.
/// </summary>
public sealed class StopSignals : IDisposable
{
    readonly CancellationTokenSource stopping = new();
    readonly PosixSignalRegistration terminate,
        interrupt;

    /// <summary>Registers the signal handlers.</summary>
    /// <param name="received">Called with the Go name of the received signal.</param>
    public StopSignals(Action<string>? received = null)
    {
        terminate = Register(PosixSignal.SIGTERM, "terminated");
        interrupt = Register(PosixSignal.SIGINT, "interrupt");

        PosixSignalRegistration Register(PosixSignal signal, string name) =>
            PosixSignalRegistration.Create(signal, context =>
            {
                context.Cancel = true;
                received?.Invoke(name);
                stopping.Cancel();
            });
    }

    public CancellationToken Stopping => stopping.Token;

    public void Dispose()
    {
        terminate.Dispose();
        interrupt.Dispose();
        stopping.Dispose();
    }
}
