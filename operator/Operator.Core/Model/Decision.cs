using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The result of a rule. A rule that has nothing to do returns null.</summary>
public abstract record Decision
{
    Decision() { }

    public sealed record Act(Step Step) : Decision
    {
        /// <summary>Of several that were refused, the one that was not tried for longest; null where there is one
        /// alone.</summary>
        internal Step? Next { get; init; }
    }

    /// <summary>The rule would act but may not; later rules may still.</summary>
    public sealed record Decline(Reason Reason, string Message) : Decision;

    /// <summary>Neither this rule nor any later one may act.</summary>
    public sealed record Halt(Reason Reason, string Message) : Decision;
}
