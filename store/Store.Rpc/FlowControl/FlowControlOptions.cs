namespace Store.Rpc.FlowControl;

/// <summary>The per-client limits of <see cref="FlowController"/>.</summary>
public sealed record FlowControlOptions
{
    /// <summary>The maximum number of concurrent requests of one client.</summary>
    public int RequestsPerClient { get; init; } = 1024;

    /// <summary>
    /// The time that a client has to read the next part of a response or to finish sending a request.
    /// </summary>
    public TimeSpan ClientIoTimeout { get; init; } = TimeSpan.FromSeconds(30);
}
