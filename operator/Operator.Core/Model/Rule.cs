using Operator.Api;

namespace Operator.Core.Model;

/// <summary>One rule of the planner. Rules run in priority order until one acts or halts.</summary>
/// <param name="Name">The name that appears in logs and in status.blocked.</param>
/// <param name="Priority">
/// A stage plus an offset. Lower values run first. docs/design/rules.md lists the resulting order.
/// </param>
public sealed record Rule(string Name, Stage Priority, Func<Diagnosis, Decision?> Decide)
{
    public Blocking Blocking { get; init; }

    /// <summary>
    /// Whether the rule also runs while the cluster is paused. This is meant for rules that protect data and do not
    /// disturb running members.
    /// </summary>
    public bool RunsWhilePaused { get; init; }

    /// <summary>Returns whether later rules must wait until this rule's step has succeeded.</summary>
    public bool Blocks(ClusterView view) =>
        Blocking switch
        {
            Blocking.Always => true,
            Blocking.UntilBootstrapped => !view.IsBootstrapped,
            Blocking.WhileSuspended => view.Spec.Suspend,
            _ => false,
        };
}

/// <summary>The stages of a reconcile. Data protection precedes repairs, and repairs precede planned changes.</summary>
public enum Stage
{
    /// <summary>Protects data, and halts while the spec, the owner or the cluster's identity is in doubt.</summary>
    Guard = 1000,

    /// <summary>Carries out a StoreRestore.</summary>
    Recovery = 2000,

    /// <summary>Applies the objects that must exist before members start.</summary>
    Prerequisites = 3000,

    /// <summary>Bootstraps the cluster and applies its members' objects.</summary>
    Members = 4000,

    /// <summary>Performs repairs that cannot wait for a quorum.</summary>
    Repair = 5000,

    /// <summary>Halts if the cluster has no quorum. All later rules can rely on a current member list.</summary>
    Quorum = 6000,

    /// <summary>Performs planned changes: rolling updates and scaling.</summary>
    Change = 7000,

    /// <summary>Performs work that must not delay anything else.</summary>
    Cleanup = 8000,
}

/// <summary>
/// Specifies when later rules must wait for a step that Kubernetes rejects. A quota or a webhook may reject an object
/// for weeks, and the operator must still be able to replace a lost member during that time.
/// </summary>
public enum Blocking
{
    Never,
    UntilBootstrapped,
    WhileSuspended,

    /// <summary>
    /// Later rules always wait, because they would otherwise act on members that do not belong to the cluster.
    /// </summary>
    Always,
}

static class BlockedRules
{
    public static bool IsFrom(this BlockedStatus blocked, params Rule[] rules) =>
        rules.Any(rule => rule.Name == blocked.Rule);
}
