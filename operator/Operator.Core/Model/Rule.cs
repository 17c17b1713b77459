using Operator.Api;

namespace Operator.Core.Model;

/// <summary>One step of the operator's policy. Rules run in the order of their priorities until one acts or halts.
/// </summary>
/// <param name="Name">Appears in logs and in status.blocked.</param>
/// <param name="Priority">A stage plus an offset; lower runs first. docs/design/rules.md lists the result.</param>
public sealed record Rule(string Name, Stage Priority, Func<Diagnosis, Decision?> Decide)
{
    public Blocking Blocking { get; init; }

    /// <summary>For rules that protect data and change nothing that is running.</summary>
    public bool RunsWhilePaused { get; init; }

    /// <summary>Whether later rules wait until this rule's step has succeeded.</summary>
    public bool Blocks(ClusterView view) =>
        Blocking switch
        {
            Blocking.Always => true,
            Blocking.UntilBootstrapped => !view.Formed,
            Blocking.WhileSuspended => view.Spec.Suspend,
            _ => false,
        };
}

/// <summary>The stages of a reconcile: protecting data comes before repairs, and repairs before changes.</summary>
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

    /// <summary>Repairs that cannot wait for a quorum.</summary>
    Repair = 5000,

    /// <summary>Halts without a quorum. All later rules have a current member list.</summary>
    Quorum = 6000,

    /// <summary>Planned changes: rolling updates and scaling.</summary>
    Change = 7000,

    /// <summary>Work that must not delay anything else.</summary>
    Cleanup = 8000,
}

/// <summary>When later rules wait for a step that Kubernetes rejects. A quota or a webhook may reject an object for
/// weeks, and a member that is lost in that time must still be replaced.</summary>
public enum Blocking
{
    Never,
    UntilBootstrapped,
    WhileSuspended,

    /// <summary>Later rules would otherwise act on members that do not belong to the cluster.</summary>
    Always,
}

static class BlockedRules
{
    public static bool IsFrom(this BlockedStatus blocked, params Rule[] rules) =>
        rules.Any(rule => rule.Name == blocked.Rule);
}
