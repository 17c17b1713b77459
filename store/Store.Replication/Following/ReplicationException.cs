using Store.Protocol.Replication;
using Store.State.Links;

namespace Store.Replication.Following;

/// <summary>
/// Ends one session of a <see cref="LinkWorker"/>. The message is one line that states the problem and the remedy.
/// </summary>
public sealed class ReplicationException(ProblemReason reason, string message, Exception? inner = null)
    : Exception(message, inner)
{
    public Problem Problem { get; } = Problems.Of(reason, message);

    /// <summary>Whether the link or the source has merely changed, so that the next session can continue.</summary>
    public bool IsOutdated { get; private init; }

    public static ReplicationException Outdated(string message) =>
        new(ProblemReason.SourceNotReady, message) { IsOutdated = true };
}
