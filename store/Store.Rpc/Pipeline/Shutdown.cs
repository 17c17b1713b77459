namespace Store.Rpc.Pipeline;

/// <summary>The stages in which a server that is stopping ends its streams.</summary>
public sealed class Shutdown : IDisposable
{
    /// <summary>The time that calls in progress get to complete.</summary>
    static readonly TimeSpan GracePeriod = TimeSpan.FromSeconds(5);

    /// <summary>The time to complete a message, and then to send the trailers.</summary>
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(500);

    readonly CancellationTokenSource graceEnded = new();
    readonly CancellationTokenSource overdue = new();
    readonly CancellationTokenRegistration registration;

    public Shutdown(CancellationToken started)
    {
        (Started, GraceEnded, Overdue) = (started, graceEnded.Token, overdue.Token);
        registration = started.Register(() =>
        {
            graceEnded.CancelAfter(GracePeriod);
            overdue.CancelAfter(GracePeriod + Step);
        });
    }

    /// <summary>The time after which the server must close the remaining connections.</summary>
    public static TimeSpan Timeout => GracePeriod + 2 * Step;

    /// <summary>Ends the streams that would never complete.</summary>
    public CancellationToken Started { get; }

    /// <summary>Ends the other streams between two messages. Interrupting a write would lose the trailers.</summary>
    public CancellationToken GraceEnded { get; }

    /// <summary>Ends the streams whose handler is still working or whose client does not read.</summary>
    public CancellationToken Overdue { get; }

    public void Dispose()
    {
        registration.Dispose();
        graceEnded.Dispose();
        overdue.Dispose();
    }
}
