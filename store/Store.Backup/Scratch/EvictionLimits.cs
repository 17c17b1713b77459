using System.Globalization;
using Store.Storage.Files;

namespace Store.Backup.Scratch;

/// <summary>
/// The limits for scratch space on a Kubernetes node's disk. The kubelet evicts the whole pod, which may also run the
/// member, if the pod exceeds its ephemeral-storage limit or the disk becomes too full.
/// </summary>
/// <param name="ContainerBytes">
/// The container's ephemeral-storage limit, or zero if the kubelet does not track ephemeral storage.
/// </param>
public sealed record EvictionLimits(long ContainerBytes)
{
    /// <summary>The variable through which the operator passes the limit, with the downward API.</summary>
    public const string Variable = "EPHEMERAL_STORAGE_LIMIT";

    /// <summary>
    /// The percentages of free space at which kubelets evict: the defaults for the file systems of the images and of
    /// the node, which are often the same, and that of k3s.
    /// </summary>
    static readonly int[] Thresholds = [15, 10, 5];

    /// <summary>The other half is for the container's logs and for the storage engine's compactions.</summary>
    public long MaxScratchBytes => ContainerBytes == 0 ? long.MaxValue : ContainerBytes / 2;

    /// <summary>Returns the limits for the value of <see cref="Variable"/>, or <c>null</c> outside a pod.</summary>
    public static EvictionLimits? Parse(string? value) =>
        long.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var bytes) ? new(bytes) : null;

    /// <summary>
    /// Returns the bytes that can be written before the disk reaches its next threshold. A threshold that it has
    /// already passed is not that of this node, which would not run the pod otherwise.
    /// </summary>
    public static long UntilDiskPressure(Volume disk) =>
        disk.FreeBytes
        - Thresholds.Select(percent => disk.TotalBytes / 100 * percent).FirstOrDefault(kept => kept < disk.FreeBytes);
}
