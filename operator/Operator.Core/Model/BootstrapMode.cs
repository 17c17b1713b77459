using k8s.Models;

namespace Operator.Core;

/// <summary>What a member with an <em>empty</em> disk may do. A disk that holds a member's data decides over any
/// ticket.</summary>
/// <remarks>
/// The life of a ticket, for the second member of <c>orders</c>:
/// <code>
/// join    --initial-cluster=orders-1=...,orders-2=... --initial-cluster-state=existing   until it has joined
/// sealed  --initial-cluster=orders-2=...              --initial-cluster-state=existing   from then on
/// </code>
/// A sealed member that comes back with an empty disk finds nobody to join and fails, loudly and for ever. Were it
/// still to hold its first ticket:
///   1. orders-1 forms the cluster, three members serve, a client writes x;
///   2. orders-1 loses its disk and is started with state "new" again;
///   3. it forms a second cluster with the very same ids, answers health checks, and does not know x.
/// A joiner that joined again with its old id and an empty log would break promises it had made (its vote, its
/// acknowledgements) just the same. Changing a StatefulSet's template restarts nothing (OnDelete), so sealing needs no
/// restart and never waits for one (<see cref="StagedTemplate"/>).
/// </remarks>
public sealed record BootstrapMode(BootstrapKind Kind, string InitialCluster)
{
    public static BootstrapMode Form(MemberName member, string @namespace) =>
        new(BootstrapKind.Form, Entry(member, @namespace));

    public static BootstrapMode Sealed(MemberName member, string @namespace) =>
        new(BootstrapKind.Sealed, Entry(member, @namespace));

    /// <summary>For the last one of a cluster that has lost its quorum for good (<see cref="RepairRules"/>).</summary>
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

    /// <summary>The ticket that a StatefulSet was made with; null when its annotations tell of none.</summary>
    public static BootstrapMode? Of(V1StatefulSet set)
    {
        var annotations = set.Metadata.Annotations;
        return
            annotations is not null
            && annotations.TryGetValue(Annotations.BootstrapMode, out var kind)
            && Enum.TryParse<BootstrapKind>(kind, ignoreCase: true, out var parsed)
            && annotations.TryGetValue(Annotations.InitialCluster, out var members)
            ? new BootstrapMode(parsed, members)
            : null;
    }

    static string Entry(MemberName member, string @namespace) => $"{member}={member.PeerUrl(@namespace)}";
}

public enum BootstrapKind
{
    Form,
    Join,
    Sealed,
    Forced,
}
