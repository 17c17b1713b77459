using k8s.Models;

namespace Operator.Core.Model;

/// <summary>What a member may do when it starts with an empty disk. A disk with data overrides any mode.</summary>
/// <remarks>
/// The modes of the second member of <c>orders</c>:
/// <code>
/// join      --initial-cluster=orders-1=...,orders-2=... --initial-cluster-state=existing   until it has joined
/// existing  --initial-cluster=orders-2=...              --initial-cluster-state=existing   from then on
/// </code>
/// In the mode existing, a member with an empty disk finds no peers and fails. If it kept its first mode instead:
///   1. orders-1 bootstraps the cluster, and a client writes x;
///   2. orders-1 loses its disk and starts with state "new" again;
///   3. it bootstraps a second cluster with the same IDs, passes health checks, and does not have x.
/// Rejoining with an old ID and an empty log would likewise break the member's votes and acknowledgements. The mode
/// changes without a restart, because the StatefulSet's update strategy is OnDelete.
/// </remarks>
public sealed record BootstrapMode(BootstrapKind Kind, string InitialCluster)
{
    public static BootstrapMode Form(MemberName member, string @namespace) =>
        new(BootstrapKind.Form, Entry(member, @namespace));

    public static BootstrapMode Existing(MemberName member, string @namespace) =>
        new(BootstrapKind.Existing, Entry(member, @namespace));

    /// <summary>For the last one of a cluster that has lost its quorum for good (<c>RepairRules</c>).</summary>
    public static BootstrapMode Forced(MemberName member, string @namespace) =>
        new(BootstrapKind.Forced, Entry(member, @namespace));

    /// <summary>Has the store remove everybody else at its start.</summary>
    public const string ForceFlag = "--force-new-cluster=true";

    /// <summary>For a member that has been added: everybody in the list, itself included.</summary>
    public static BootstrapMode Join(MemberList membership, string @namespace) =>
        new(
            BootstrapKind.Join,
            string.Join(
                ',',
                membership
                    .Members.Where(member => member.Name is not null)
                    .OrderBy(member => member.Name!.Value.Number)
                    .Select(member => Entry(member.Name!.Value, @namespace))
            )
        );

    /// <summary>"new" belongs to a phase of the cluster, not to a member: only the one that forms it ever says
    /// so.</summary>
    public string InitialClusterState => Kind == BootstrapKind.Form ? "new" : "existing";

    /// <summary>The mode that a StatefulSet was made with; null when its annotations tell of none.</summary>
    public static BootstrapMode? Of(V1StatefulSet set) =>
        Enum.TryParse<BootstrapKind>(set.GetAnnotation(Annotations.BootstrapMode), ignoreCase: true, out var kind)
        && set.GetAnnotation(Annotations.InitialCluster) is { } members
            ? new BootstrapMode(kind, members)
            : null;

    static string Entry(MemberName member, string @namespace) => $"{member}={member.PeerUrl(@namespace)}";
}

public enum BootstrapKind
{
    Form,
    Join,
    Existing,
    Forced,
}
