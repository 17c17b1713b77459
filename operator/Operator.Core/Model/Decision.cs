namespace Operator.Core;

/// <summary>What one rule says about one observation.</summary>
public abstract record Decision
{
    Decision() { }

    /// <summary>The rule has nothing to do here.</summary>
    public sealed record Pass : Decision;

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

    public static readonly Decision NothingToDo = new Pass();
}

/// <summary>When the rules below one wait until its step has worked. A quota, a policy or somebody's webhook may refuse
/// any object, for weeks, and a member that is lost meanwhile is to be replaced.</summary>
public enum Need
{
    Never,

    /// <summary>Until the cluster has formed. Members that serve are looked after without it.</summary>
    ToForm,

    /// <summary>While spec.suspend is set: who sleeps is not to be healed.</summary>
    ToSuspend,

    /// <summary>What is below would go by members that are not the cluster's any more, or not yet.</summary>
    Always,
}

/// <summary>A named row of the planner's table.</summary>
public sealed record Rule(RuleId Id, Func<Diagnosis, Decision> Decide, Need Need = Need.Never);

/// <param name="Step">What to do now; null when nothing is to be done, or nothing may be.</param>
/// <param name="Rule">The rule that the step or the halt came from; "Steady" when no rule wanted anything.</param>
public sealed record Plan(Step? Step, RuleId Rule, IReadOnlyList<BlockedStatus> Blocked)
{
    /// <summary>What was refused a while ago: to be tried again while there is nothing else to do.</summary>
    public Step? Again { get; init; }

    /// <summary>Why planning stopped early; null if it ended with a step or evaluated every rule.</summary>
    public BlockedStatus? Halt => Step is null && Rule != RuleId.Steady ? Blocked[^1] : null;
}
