using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The result of a rule. A rule that has nothing to do returns null.</summary>
public closed record Decision
{
    public sealed record Execute(Step Step) : Decision
    {
        /// <summary>
        /// The rejected step to retry next, which is the step with the oldest last attempt. The value is <c>null</c> if
        /// the rule has only one step.
        /// </summary>
        internal Step? Next { get; init; }
    }

    /// <summary>The rule has work to do but cannot proceed. Later rules may still act.</summary>
    public sealed record Decline(Reason Reason, string Message) : Decision;

    /// <summary>Stops planning. Neither this rule nor any later rule may act.</summary>
    public sealed record Halt(Reason Reason, string Message) : Decision;
}
