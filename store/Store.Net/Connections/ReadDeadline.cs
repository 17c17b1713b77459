namespace Store.Net.Connections;

/// <summary>
/// The time that the client of a new connection has for one step, such as the TLS handshake. Dispose of it afterward.
/// </summary>
/// <remarks>
/// A client that opens thousands of connections at once needs time for all their handshakes, so the deadline grows with
/// the number of other connections. The <see cref="ConnectionLimit"/>, not this deadline, keeps slow clients from
/// locking out others.
/// </remarks>
public sealed class ReadDeadline : IDisposable
{
    /// <summary>However many other connections there are.</summary>
    public static readonly TimeSpan Longest = TimeSpan.FromSeconds(60);

    /// <summary>What a slow client needs for each of its other connections.</summary>
    public static readonly TimeSpan PerConnection = TimeSpan.FromMilliseconds(5);

    readonly ITimer timer;
    volatile bool hasPassed;

    /// <param name="expire">Ends the step. It may be called repeatedly.</param>
    public ReadDeadline(ConnectionSlot slot, TimeSpan least, Action expire, TimeProvider time)
    {
        var started = time.GetTimestamp();
        timer = time.CreateTimer(_ => Check(), null, least, TimeSpan.FromMilliseconds(500));

        void Check()
        {
            var elapsed = time.GetElapsedTime(started);
            if (elapsed < Longest && elapsed < least + PerConnection * slot.OtherConnections)
                return;
            hasPassed = true;
            expire();
        }
    }

    public bool HasPassed => hasPassed;

    public void Dispose() => timer.Dispose();
}
