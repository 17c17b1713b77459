using k8s.Models;

namespace Operator.Core.Model;

/// <summary>
/// Determines what a member may do when it starts with an empty disk. The mode is ignored if the disk contains data.
/// </summary>
/// <remarks>
/// For example, the second member of <c>orders</c> uses these modes:
/// <code>
///   join      --initial-cluster=orders-1=...,orders-2=... --initial-cluster-state=existing   until it has joined
///   existing  --initial-cluster=orders-2=...              --initial-cluster-state=existing   afterwards
/// </code>
/// In the existing mode, a member with an empty disk finds no peers and fails. If a member kept its initial mode
/// instead, data could be lost:
/// 1. orders-1 bootstraps the cluster, and a client writes x.
/// 2. orders-1 loses its disk and starts with the state "new" again.
/// 3. It bootstraps a second cluster with the same IDs, which passes health checks but does not contain x.
/// Rejoining with an old ID and an empty log would likewise invalidate the member's earlier votes and acknowledgments.
/// Changing the mode does not restart the pod, because the StatefulSet's update strategy is OnDelete.
/// </remarks>
public sealed record BootstrapMode(BootstrapKind Kind, string InitialCluster)
{
    public static BootstrapMode Seed(MemberName member, string @namespace) =>
        new(BootstrapKind.Seed, Entry(member, @namespace));

    public static BootstrapMode Existing(MemberName member, string @namespace) =>
        new(BootstrapKind.Existing, Entry(member, @namespace));

    /// <summary>
    /// Returns the mode for the surviving member of a cluster that has permanently lost its quorum (see
    /// <c>RepairRules</c>).
    /// </summary>
    public static BootstrapMode Forced(MemberName member, string @namespace) =>
        new(BootstrapKind.Forced, Entry(member, @namespace));

    /// <summary>The flag that makes the store remove all other members at startup.</summary>
    public const string ForceFlag = "--force-new-cluster=true";

    /// <summary>The flag of a restore container that lets the seed start empty if no backups exist.</summary>
    public const string ExistingBackupsFlag = "--existing-backups=";

    /// <summary>Returns whether the pod's restore container has <see cref="ExistingBackupsFlag"/>.</summary>
    public static bool ChecksForBackups(V1PodSpec? pod) =>
        (pod?.InitContainers ?? [])
            .SelectMany(container => container.Args ?? [])
            .Any(argument => argument.StartsWith(ExistingBackupsFlag, StringComparison.Ordinal));

    /// <summary>Returns the mode for a newly added member, which lists all members including itself.</summary>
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

    /// <summary>
    /// The value of --initial-cluster-state. Only the seed member uses "new", and only while it bootstraps the cluster.
    /// </summary>
    public string InitialClusterState => Kind == BootstrapKind.Seed ? "new" : "existing";

    /// <summary>
    /// Returns the mode recorded in a StatefulSet's annotations, or <c>null</c> if they contain none.
    /// </summary>
    public static BootstrapMode? FromAnnotations(V1StatefulSet set) =>
        Enum.TryParse<BootstrapKind>(set.GetAnnotation(Annotations.BootstrapMode), ignoreCase: true, out var kind)
        && set.GetAnnotation(Annotations.InitialCluster) is { } members
            ? new BootstrapMode(kind, members)
            : null;

    static string Entry(MemberName member, string @namespace) => $"{member}={member.PeerUrl(@namespace)}";
}

public enum BootstrapKind
{
    Seed,
    Join,
    Existing,
    Forced,
}
