using Microsoft.Win32.SafeHandles;

namespace Store.Storage.Files;

/// <summary>
/// Frees the space of a large file in small steps. On a file system that is mounted with <c>discard</c>, freeing it at
/// once blocks the device, and thus the WAL's syncs, for a time that is proportional to the size of the file.
/// </summary>
static class ObsoleteFile
{
    internal const int StepBytes = 4 << 20;
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(5);

    /// <summary>Removes a file from its directory, and blocks until its space has been freed.</summary>
    /// <remarks>
    /// The content stays intact if the file has another hard link, as in a checkpoint, or is still open, as in a scrub.
    /// The kernel then frees it at once when the last reference is gone.
    /// </remarks>
    /// <param name="path">The file, which may not exist.</param>
    /// <param name="unlink">Durably deletes or replaces the file. Its exceptions are propagated.</param>
    /// <param name="pause">Called after each step instead of the default pause.</param>
    internal static void Remove(string path, Action unlink, Action? pause = null)
    {
        using var file = new SafeFileHandle(LibC.Open(path, LibC.OpenForUpdating), ownsHandle: true);
        unlink();
        if (file.IsInvalid || !IsLastReference(file, out var length))
            return;
        // A failure only ends the steps, because closing the file frees the rest. The sync keeps a journaling file
        // system from collecting the discards of many steps in one transaction.
        while ((length -= StepBytes) > 0 && LibC.Truncate(file, length) == 0 && LibC.DataSync(file) == 0)
            (pause ?? (() => Thread.Sleep(Pause)))();
    }

    static bool IsLastReference(SafeFileHandle file, out long length)
    {
        var result = LibC.StatFile(file, "", LibC.EmptyPath, LibC.LinksAndSize, out var status);
        length = status.Size;
        if (result != 0 || (status.Mask & LibC.LinksAndSize) != LibC.LinksAndSize || status.Links > 0)
            return false;
        // The kernel grants a write lease only if no other descriptor of the file exists. It would report a conflict
        // with SIGIO, which terminates the process, so a signal that is ignored by default is selected first.
        return LibC.Control(file, LibC.SetSignal, LibC.UrgentSignal) == 0
            && LibC.Control(file, LibC.SetLease, LibC.WriteLease) == 0
            && LibC.Control(file, LibC.SetLease, LibC.NoLease) == 0;
    }
}
