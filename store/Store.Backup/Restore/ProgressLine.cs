using System.Diagnostics;
using Store.Backup.Scratch;

namespace Store.Backup.Restore;

/// <summary>Reports the progress of long work every few seconds, as lines that also suit a pod's log.</summary>
/// <param name="verb">What has been done with the bytes, such as "read".</param>
sealed class ProgressLine(Action<string> writeLine, string verb, long totalBytes)
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    readonly Lock gate = new();
    long reportedAt = Stopwatch.GetTimestamp();
    long doneBytes;

    /// <summary>Adds bytes that have been processed. This method is thread-safe.</summary>
    public void Advance(long bytes)
    {
        lock (gate)
        {
            doneBytes = Math.Min(totalBytes, doneBytes + bytes);
            if (Stopwatch.GetElapsedTime(reportedAt) < Interval)
                return;
            reportedAt = Stopwatch.GetTimestamp();
            writeLine($"{verb} {ScratchSpace.MiB(doneBytes)} of {ScratchSpace.MiB(totalBytes)}");
        }
    }
}
