namespace Store.Server;

/// <summary>How clients share a member.</summary>
public sealed record SharingOptions
{
    /// <summary>Requests of one client that are worked on at a time while nobody else asks for anything.</summary>
    public int RequestsAlone { get; init; } = 1024;

    /// <summary>
    /// The same while others ask, too. Each newcomer's write waits for so many of a greedy client's: with 64 an
    /// ordinary client wrote a third of what it writes beside 16.
    /// </summary>
    public int RequestsBesideOthers { get; init; } = 16;

    /// <summary>For a client to take the next part of an answer, and for a request that has begun to arrive.</summary>
    public TimeSpan AnswerTimeout { get; init; } = TimeSpan.FromSeconds(30);
}
