using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The outcome of evaluating the rules once.</summary>
/// <param name="Step">Null if there is nothing to do, or nothing may be done.</param>
/// <param name="Rule">The name of the rule that acted or halted, or <see cref="Steady"/>.</param>
public sealed record Plan(Step? Step, string Rule, IReadOnlyList<BlockedStatus> Blocked)
{
    public const string Steady = "Steady";

    /// <summary>Whether later rules wait until the step has succeeded.</summary>
    public bool IsBlocking { get; init; }

    /// <summary>A rejected step whose backoff has expired, to retry while there is nothing else to do.</summary>
    public Step? Again { get; init; }

    /// <summary>Why planning stopped early; null if it ended with a step or evaluated every rule.</summary>
    public BlockedStatus? Halt => Step is null && Rule != Steady ? Blocked[^1] : null;

    /// <summary>The first rule that acts or halts decides. Rules that decline only record why.</summary>
    public static Plan For(Diagnosis diagnosis)
    {
        var (view, blocked) = (diagnosis.View, new List<BlockedStatus>());
        Step? again = null;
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
                case Decision.Act act
                    when !rule.Blocks(view) && view.RefusedSteps.GetValueOrDefault(act.Step.Identity()) is { } rejected:
                    Block(rejected.Reason, rejected.Why);
                    var next = act.Next ?? act.Step;
                    if (view.RefusedSteps[next.Identity()].IsDue(view.ObservedAt))
                        again ??= next;
                    break;
                case Decision.Act act when DataSafety.Objection(diagnosis, act.Step) is { } objection:
                    Block(Reason.DataKept, objection);
                    break;
                case Decision.Act act:
                    return new Plan(act.Step, rule.Name, blocked) { IsBlocking = rule.Blocks(view) };
                case Decision.Halt halt:
                    Block(halt.Reason, halt.Message);
                    return new Plan(null, rule.Name, blocked) { Again = again };
                case Decision.Decline decline:
                    Block(decline.Reason, decline.Message);
                    break;
            }
        }

        return new Plan(null, Steady, blocked) { Again = again };
    }
}
