using Store.Storage.Files;

namespace Store.Storage.Wal;

/// <summary>
/// Deletes old segments in the background, because each is freed gradually as an <see cref="ObsoleteFile"/>.
/// Segments are deleted oldest first, and each deletion is synced before the next. Otherwise the deletions could reach
/// the disk out of order, and a crash would leave a gap in the WAL.
/// </summary>
sealed class SegmentRemover : IDisposable
{
    Task running = Task.CompletedTask;

    /// <summary>Queues a segment for deletion. Rethrows the exception if an earlier operation failed.</summary>
    internal void Remove(string path) => Queue(() => ObsoleteFile.Remove(path, () =>
            {
                Disk.Try(path, "cannot be deleted", () => File.Delete(path));
                Disk.SyncDirectory(Path.GetDirectoryName(path)!);
            }));

    /// <summary>Like <see cref="Remove"/>, but keeps the content under a name that is not part of the WAL.</summary>
    internal void Rename(string path, string newPath) => Queue(() => Disk.Rename(path, newPath));

    void Queue(Action operation)
    {
        if (running.IsFaulted)
            running.GetAwaiter().GetResult();
        running = running.ContinueWith(
            before =>
            {
                before.GetAwaiter().GetResult();
                operation();
            },
            CancellationToken.None,
            TaskContinuationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>Waits for pending deletions and ignores any failure.</summary>
    public void Dispose() => Task.WaitAny(running);
}
