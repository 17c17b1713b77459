namespace Store.Rpc.FlowControl;

/// <summary>The per-client limits of <see cref="FlowController"/>.</summary>
public sealed record FlowControlOptions
{
    /// <summary>The maximum number of concurrent requests per client while no other client is active.</summary>
    public int RequestsPerClient { get; init; } = 1024;

    /// <summary>
    /// The maximum number of concurrent requests per client while other clients are active. A new write may have to
    /// wait behind this many requests from a high-traffic client. In measurements, raising the limit from 16 to 64
    /// reduced the throughput of a low-traffic client to one third.
    /// </summary>
    public int RequestsPerClientContended { get; init; } = 16;

    /// <summary>
    /// The time that a client has to read the next part of a response or to finish sending a request.
    /// </summary>
    public TimeSpan ClientIoTimeout { get; init; } = TimeSpan.FromSeconds(30);
}
