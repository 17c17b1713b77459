using Store.State.Replicas;

namespace Store.Node.Loop;

/// <summary>The pending reply to a proposal.</summary>
sealed class Proposal(IProposalTimings? timings)
    : TaskCompletionSource<Reply>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public IProposalTimings? Timings => timings;
}

/// <summary>Receives the timestamps of a proposal's stages, for the slow request log.</summary>
public interface IProposalTimings
{
    /// <summary>The write that appended the entry to the local log.</summary>
    LogWrite? Write { get; set; }

    long Applying { get; set; }

    long Applied { get; set; }
}
