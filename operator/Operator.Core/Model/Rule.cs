namespace Operator.Core.Model;

/// <summary>One rule of the planner. Rules run in order until one returns a step or halts.</summary>
/// <param name="Name">The name that appears in logs and in status.blocked.</param>
public sealed record Rule(string Name, Func<Diagnosis, Decision?> Decide)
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
