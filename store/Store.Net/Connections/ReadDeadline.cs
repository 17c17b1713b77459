namespace Store.Net.Connections;

/// <summary>
/// Enforces the deadline for one step of connection setup, such as the TLS handshake. Dispose the instance when the
/// step completes.
/// </summary>
/// <remarks>
/// A client that opens thousands of connections at once needs time for all of its handshakes, so the deadline grows
/// with the number of other connections. Preventing slow clients from locking out other clients is the job of
/// <see cref="ConnectionLimit"/>.
/// </remarks>
public sealed class ReadDeadline : IDisposable
{
    /// <summary>The upper bound of the deadline, regardless of the number of other connections.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(60);

    /// <summary>The amount by which the deadline is extended for each other connection to the member.</summary>
    public static readonly TimeSpan PerConnection = TimeSpan.FromMilliseconds(5);

    readonly ITimer timer;
    volatile bool isExpired;

    /// <summary>Starts the deadline timer.</summary>
    /// <param name="expire">The callback that aborts the step. It may be called more than once.</param>
    public ReadDeadline(ConnectionSlot slot, TimeSpan minTimeout, Action expire, TimeProvider time)
    {
        var started = time.GetTimestamp();
        timer = time.CreateTimer(_ => Check(), null, minTimeout, TimeSpan.FromMilliseconds(500));

        void Check()
        {
            var elapsed = time.GetElapsedTime(started);
            if (elapsed < MaxTimeout && elapsed < minTimeout + PerConnection * slot.OtherConnections)
                return;
            isExpired = true;
            expire();
        }
    }

    public bool IsExpired => isExpired;

    public void Dispose() => timer.Dispose();
}
