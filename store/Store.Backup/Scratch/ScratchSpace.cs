using Store.Storage.Files;

namespace Store.Backup.Scratch;

/// <summary>
/// The directory for temporary files, with a limit on their total size. An operation that would exceed the limit is
/// rejected before it starts, because the kubelet evicts the whole pod, including the member, when a volume exceeds its
/// size limit.
/// </summary>
/// <param name="maxBytes">The limit in bytes, or <c>null</c> for no limit other than the size of the disk.</param>
public sealed class ScratchSpace(string directory, long? maxBytes = null)
{
    readonly Lock gate = new();
    long reserved;

    public string DirectoryPath => directory;

    /// <summary>The additional limits in a pod, or <c>null</c> elsewhere.</summary>
    public EvictionLimits? Eviction { get; init; }

    public string PathOf(string name) => Path.Combine(directory, name);

    /// <summary>Reserves space until the result is disposed.</summary>
    /// <exception cref="BackupException">The reservation would exceed the limit or the free space.</exception>
    public IDisposable Reserve(long bytes)
    {
        lock (gate)
        {
            if (Eviction is { } eviction)
                RequireNoEviction(eviction, bytes);
            if (maxBytes is { } limit && bytes > limit - reserved)
                throw new BackupException(
                    BackupFailure.Full,
                    $"{directory}: {MiB(bytes)} of scratch space is required, but only {MiB(limit - reserved)} of"
                        + $" {MiB(limit)} is available; raise --scratch-limit (spec.backup.scratchSize) to three times"
                        + $" the size of the database"
                );
            if (Volume.ForPath(directory).FreeBytes is var free && bytes > free)
                throw new BackupException(
                    BackupFailure.Full,
                    $"{directory}: {MiB(bytes)} of scratch space is required, but only {MiB(free)} is free; give"
                        + $" --scratch-dir room for three times the size of the database"
                );
            reserved += bytes;
        }
        return new Reservation(this, bytes);
    }

    void RequireNoEviction(EvictionLimits limits, long bytes)
    {
        var needed = reserved + bytes;
        if (needed > limits.MaxScratchBytes)
            throw new BackupException(
                BackupFailure.Full,
                $"{directory}: {MiB(needed)} of scratch space is required, but the container's ephemeral-storage limit"
                    + $" is {MiB(limits.ContainerBytes)}; raise spec.backup.resources.limits.ephemeral-storage to six"
                    + $" times the size of the database"
            );
        // Earlier reservations count, because their files may not have been written yet.
        if (EvictionLimits.UntilDiskPressure(Volume.ForPath(directory)) is var room && needed > room)
            throw new BackupException(
                BackupFailure.Full,
                $"{directory}: {MiB(needed)} of scratch space is required, but the node may evict pods after"
                    + $" {MiB(room)}; free space on the node's disk"
            );
    }

    internal static string MiB(long bytes) => $"{Math.Ceiling(bytes / 1048576.0):0} MiB";

    sealed class Reservation(ScratchSpace space, long bytes) : IDisposable
    {
        long reservedBytes = bytes;

        public void Dispose()
        {
            lock (space.gate)
            {
                space.reserved -= reservedBytes;
                reservedBytes = 0;
            }
        }
    }
}
