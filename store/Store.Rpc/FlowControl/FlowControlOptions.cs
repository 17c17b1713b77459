namespace Store.Rpc.FlowControl;

/// <summary>The per-client limits of <see cref="FlowController"/>.</summary>
public sealed record FlowControlOptions
{
    /// <summary>Maximum concurrent requests of a client while no other client is active.</summary>
    public int RequestsPerClient { get; init; } = 1024;

    /// <summary>
    /// Maximum concurrent requests of a client while other clients are active. A new write waits for this many
    /// requests of a heavy client: with 64, a light client had a third of the throughput that it has with 16.
    /// </summary>
    public int RequestsPerClientContended { get; init; } = 16;

    /// <summary>Time for a client to read the next part of a response, or to finish sending a request.</summary>
    public TimeSpan ClientIoTimeout { get; init; } = TimeSpan.FromSeconds(30);
}
