using Store.Storage.Files;

namespace Store.Storage.Wal;

/// <summary>
/// Deletes old segments in the background, because each is freed gradually as an <see cref="ObsoleteFile"/>.
/// Segments are deleted oldest first, and each deletion is synced before the next. Otherwise the deletions could reach
/// the disk out of order, and a crash would leave a gap in the WAL.
/// </summary>
/// <param name="hold">Delays each operation until its next release, so that consecutive holds do not add up.</param>
/// <param name="maxHeldSegments">See <see cref="WalOptions.MaxHeldSegments"/>.</param>
sealed class SegmentRemover(DeletionHold? hold, int maxHeldSegments) : IDisposable
{
    Task running = Task.CompletedTask;
    int queuedSegments;

    /// <summary>The number of old segments that are still part of the WAL.</summary>
    internal int QueuedSegments => Volatile.Read(ref queuedSegments);

    /// <summary>Queues a segment for deletion. Rethrows the exception if an earlier operation failed.</summary>
    internal void Remove(string path) => Queue(path, () => ObsoleteFile.Remove(path, () =>
            {
                Disk.Try(path, "cannot be deleted", () => File.Delete(path));
                Disk.SyncDirectory(Path.GetDirectoryName(path)!);
            }));

    /// <summary>Like <see cref="Remove"/>, but keeps the content under a name that is not part of the WAL.</summary>
    internal void Rename(string path, string newPath) => Queue(path, () => Disk.Rename(path, newPath));

    void Queue(string path, Action operation)
    {
        if (running.IsFaulted)
            running.GetAwaiter().GetResult();
        var releases = hold?.Releases;
        var segments = path.EndsWith(Segment.Extension, StringComparison.Ordinal) ? 1 : 0;
        Interlocked.Add(ref queuedSegments, segments);
        hold?.Wake();
        running = running.ContinueWith(
            before =>
            {
                before.GetAwaiter().GetResult();
                hold?.WaitWhile(() => hold.Releases == releases && QueuedSegments <= maxHeldSegments);
                operation();
                Interlocked.Add(ref queuedSegments, -segments);
            },
            CancellationToken.None,
            TaskContinuationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>Waits for pending deletions and ignores any failure.</summary>
    public void Dispose() => Task.WaitAny(running);
}
