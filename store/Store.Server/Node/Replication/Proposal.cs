using Store.State;

namespace Store.Server;

/// <summary>The answer that somebody waits for.</summary>
/// <param name="request">Whose steps are noted, if anybody's. The loop leaves it alone once the answer is
/// there.</param>
sealed class Proposal(RunningRequest? request)
    : TaskCompletionSource<Reply>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    public RunningRequest? Request => request;
}
