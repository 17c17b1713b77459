using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The outcome of evaluating the rules once.</summary>
/// <param name="Step">The step to execute, or <c>null</c> if there is nothing to do or the planner halted.</param>
/// <param name="Rule">The name of the rule that acted or halted, or <see cref="Steady"/>.</param>
public sealed record Plan(Step? Step, string Rule, IReadOnlyList<BlockedStatus> Blocked)
{
    public const string Steady = "Steady";

    /// <summary>Whether later rules wait until the step has succeeded.</summary>
    public bool IsBlocking { get; init; }

    /// <summary>A rejected step whose backoff has expired. It is retried when there is nothing else to do.</summary>
    public Step? Retry { get; init; }

    /// <summary>
    /// The reason why planning stopped early, or <c>null</c> if it produced a step or evaluated every rule.
    /// </summary>
    public BlockedStatus? Halt => Step is null && Rule != Steady ? Blocked[^1] : null;

    /// <summary>
    /// Evaluates the rules in order until one acts or halts. Rules that decline only record their reason.
    /// </summary>
    public static Plan For(Diagnosis diagnosis)
    {
        var view = diagnosis.View;
        var blocked = new List<BlockedStatus>();
        Step? retry = null;
        foreach (var rule in view.Rules)
        {
            void Block(Reason reason, string message) =>
                blocked.Add(
                    new BlockedStatus
                    {
                        Rule = rule.Name,
                        Reason = reason,
                        Message = message,
                    }
                );
            switch (rule.Decide(diagnosis))
            {
                case Decision.Execute execute
                    when !rule.Blocks(view)
                        && view.RejectedSteps.GetValueOrDefault(execute.Step.Identity()) is { } rejected:
                    Block(rejected.Reason, rejected.Message);
                    var next = execute.Next ?? execute.Step;
                    if (view.RejectedSteps[next.Identity()].IsDue(view.ObservedAt))
                        retry ??= next;
                    break;
                case Decision.Execute execute when DataSafety.Check(diagnosis, execute.Step) is { } violation:
                    Block(Reason.DataProtected, violation);
                    break;
                case Decision.Execute execute:
                    return new Plan(execute.Step, rule.Name, blocked) { IsBlocking = rule.Blocks(view) };
                case Decision.Halt halt:
                    Block(halt.Reason, halt.Message);
                    return new Plan(null, rule.Name, blocked) { Retry = retry };
                case Decision.Decline decline:
                    Block(decline.Reason, decline.Message);
                    break;
            }
        }

        return new Plan(null, Steady, blocked) { Retry = retry };
    }
}
