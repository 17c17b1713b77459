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

    /// <summary>Queues segments for deletion. Rethrows the exception if an earlier deletion failed.</summary>
    internal void Remove(string directory, IReadOnlyList<string> oldestFirst)
    {
        if (running.IsFaulted)
            running.GetAwaiter().GetResult();
        running = running.ContinueWith(
            before =>
            {
                before.GetAwaiter().GetResult();
                foreach (var path in oldestFirst)
                    ObsoleteFile.Remove(path, () =>
                    {
                        Disk.Try(path, "cannot be deleted", () => File.Delete(path));
                        Disk.SyncDirectory(directory);
                    });
            },
            CancellationToken.None,
            TaskContinuationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>Waits for pending deletions and ignores any failure.</summary>
    public void Dispose() => Task.WaitAny(running);
}
