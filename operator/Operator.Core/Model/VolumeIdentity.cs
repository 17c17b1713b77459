using System.Globalization;
using k8s;
using k8s.Models;
using Operator.Api;

namespace Operator.Core.Model;

/// <summary>The annotations that tie a PVC to its cluster, so that the data is found after the StoreCluster is
/// deleted.</summary>
/// <param name="Token">Of the cluster that the data belongs to.</param>
/// <param name="Epoch">Each cluster that begins beside older data has a higher one: the highest is the last that
/// served.</param>
/// <param name="ClusterId">Null until the cluster has formed.</param>
/// <param name="Bootstrap">Names what the cluster began with; null when it began empty.</param>
/// <param name="Removed">Null while its member is one. Others have its data then, and this is what is to become of the
/// volume: Delete or Retain; or <see cref="Leaving"/>, or <see cref="Repaired"/>.</param>
public sealed record VolumeIdentity(string Token, int Epoch, string? ClusterId, string? Bootstrap, string? Removed)
{
    /// <summary>Written before the member is taken out of the list, and until nothing of it runs. Status says the same,
    /// but goes with the StoreCluster:
    ///   1. of two members orders-2 is removed, and the StoreCluster is deleted a moment later;
    ///   2. it is applied again, and both volumes are a member's, as far as anybody knows;
    ///   3. orders-1 says that it is alone. One of two is no majority, and without this mark orders-2 would be kept for
    ///      ever as a member that cannot start.</summary>
    public const string Leaving = "Leaving";

    /// <summary>A repair has the cluster go on without its member (<c>RepairRules</c>). Others may lack what it
    /// holds, so it stays, whatever is wanted of removed members' volumes.</summary>
    public const string Repaired = "Repaired";

    /// <summary>Others serve without it: nobody goes on with this volume.</summary>
    public bool IsRemoved => Removed is not (null or Leaving);

    /// <summary>Of the data that this cluster's members write.</summary>
    public static VolumeIdentity Of(StoreCluster cluster, string token) =>
        new(token, cluster.Status?.Epoch ?? 1, cluster.Status?.ClusterId, cluster.Status?.Bootstrap, Removed: null);

    /// <summary>Null for a PVC without the annotations, such as one that a user created.</summary>
    public static VolumeIdentity? Of(V1PersistentVolumeClaim claim) =>
        claim.GetAnnotation(Annotations.ClusterToken) is { } token
            ? new VolumeIdentity(
                token,
                EpochOf(claim) ?? 1,
                claim.GetAnnotation(Annotations.ClusterId),
                claim.GetAnnotation(Annotations.Bootstrap),
                claim.GetAnnotation(Annotations.Removed)
            )
            : null;

    internal static int? EpochOf(IKubernetesObject<V1ObjectMeta> item) =>
        int.TryParse(
            item.GetAnnotation(Annotations.Epoch),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var epoch
        )
            ? epoch
            : null;

    public bool IsOn(V1PersistentVolumeClaim claim) => Of(claim) == this;

    /// <summary>Null takes an annotation away.</summary>
    public IReadOnlyDictionary<string, string?> ToAnnotations() =>
        new Dictionary<string, string?>
        {
            [Annotations.ClusterToken] = Token,
            [Annotations.Epoch] = Epoch > 1 ? Epoch.ToString(CultureInfo.InvariantCulture) : null,
            [Annotations.ClusterId] = ClusterId,
            [Annotations.Bootstrap] = Bootstrap,
            [Annotations.Removed] = Removed,
        };
}
