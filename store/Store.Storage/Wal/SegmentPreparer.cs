using Microsoft.Win32.SafeHandles;
using Store.Storage.Files;

namespace Store.Storage.Wal;

/// <summary>
/// Creates the next segment file in advance by filling it with zeros and syncing it. Appends then do not change file
/// metadata, so fdatasync only has to write data. The file is written in small steps, with a sync and a pause after
/// each step, to avoid delaying the WAL's own syncs. The pauses are skipped once the WAL is waiting for the file.
/// </summary>
sealed class SegmentPreparer(string directory, DiskReserve? reserve = null) : IDisposable
{
    const int StepBytes = 1 << 20;
    const int CallBytes = 64 << 10;
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    readonly ManualResetEventSlim skipPauses = new();
    readonly CancellationTokenSource stopping = new();
    Task<SafeFileHandle>? next;
    long nextBytes;

    internal string TemporaryPath { get; } = TemporaryPathIn(directory);

    internal static string TemporaryPathIn(string directory) => Path.Combine(directory, "next.tmp");

    internal bool IsIdle => next is null;

    /// <summary>Starts preparing a segment file in the background.</summary>
    internal void Begin(long segmentBytes)
    {
        Store.Raft.Invariant.Require(next is null);
        skipPauses.Reset();
        nextBytes = segmentBytes;
        next = Task.Factory.StartNew(
            () => Create(segmentBytes, () => !skipPauses.Wait(Pause)),
            CancellationToken.None,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );
    }

    /// <summary>
    /// Returns a prepared file of at least the given size, still under its temporary name. Waits for the background
    /// task, or creates the file synchronously.
    /// </summary>
    internal SafeFileHandle Take(long segmentBytes, out long actualBytes)
    {
        if (next is { } prepared)
        {
            next = null;
            skipPauses.Set();
            // A background failure, such as a full disk, may have been transient. The file is created again below, and
            // only the error from that attempt is reported.
            if (WaitForResult(prepared) is { } file)
            {
                actualBytes = nextBytes;
                if (nextBytes >= segmentBytes)
                    return file;
                file.Dispose();
            }
        }
        actualBytes = segmentBytes;
        return Create(segmentBytes, static () => false);
    }

    static SafeFileHandle? WaitForResult(Task<SafeFileHandle> prepared)
    {
        try
        {
            return prepared.GetAwaiter().GetResult();
        }
        catch (Exception e) when (e is StorageException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Creates the zeroed file.</summary>
    /// <param name="pause">
    /// Called between steps. Returns <c>true</c> if no caller is waiting, in which case each step is synced separately.
    /// </param>
    SafeFileHandle Create(long segmentBytes, Func<bool> pause) =>
        Disk.Try(TemporaryPath, $"cannot prepare the next segment of {segmentBytes} bytes", () =>
        {
            reserve?.EnsureFreeSpace(segmentBytes + DiskReserve.StartupBytes);
            var file = File.OpenHandle(
                TemporaryPath,
                FileMode.Create,
                FileAccess.ReadWrite,
                FileShare.ReadWrite | FileShare.Delete
            );
            try
            {
                // Write in small chunks, because the size of these writes determines the size of the kernel's page
                // cache units. The kernel processes a whole unit on every later write and sync.
                var zeros = new byte[Math.Min(CallBytes, segmentBytes)];
                for (long at = 0; at < segmentBytes; at += zeros.Length)
                {
                    stopping.Token.ThrowIfCancellationRequested();
                    if (at > 0 && at % StepBytes == 0 && pause())
                        Disk.DataSync(file, TemporaryPath);
                    RandomAccess.Write(file, zeros.AsSpan(0, (int)Math.Min(zeros.Length, segmentBytes - at)), at);
                }
                Disk.DataSync(file, TemporaryPath);
                // Each direct write would otherwise have to evict the cached zeros first.
                _ = LibC.Advise(file, 0, 0, LibC.DontNeed);
                return file;
            }
            catch
            {
                // Delete the partial file, because the space is needed elsewhere if the disk is full.
                file.Dispose();
                File.Delete(TemporaryPath);
                throw;
            }
        });

    public void Dispose()
    {
        stopping.Cancel();
        skipPauses.Set();
        if (next is { } prepared)
            WaitForResult(prepared)?.Dispose();
        skipPauses.Dispose();
        stopping.Dispose();
    }
}
