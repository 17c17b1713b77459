using Store.Agent.Format;
using Store.Storage;

namespace Store.Agent.Scratch;

/// <summary>
/// Takes content while it is worked on: in memory if it is short, else on the disk. A delta every few seconds would
/// otherwise go through the disk twice just to be checked, and where that is the member's disk, its log waits for it.
/// </summary>
sealed class ScratchFile : IDisposable
{
    /// <summary>As much as one part of a backup holds.</summary>
    internal const long MemoryBytesMax = PartCodec.PlainBytesMax;

    /// <summary>-1 for a file on the disk.</summary>
    readonly int descriptor = -1;

    /// <summary>What it takes on the disk.</summary>
    readonly IDisposable? space;

    /// <param name="name">In the folder, if it is there.</param>
    /// <param name="bytes">Of the content.</param>
    /// <param name="together">Of all content that is worked on together with it.</param>
    /// <exception cref="BackupException">Full: there is no room for it.</exception>
    public ScratchFile(ScratchSpace scratch, string name, long bytes, long together = 0)
    {
        Path = scratch.PathOf(name);
        // A file in memory is opened through /proc, which a chroot may lack, and some containers deny memfd_create.
        if (
            Math.Max(bytes, together) > MemoryBytesMax
            || !Directory.Exists("/proc/self/fd")
            || (descriptor = LibC.CreateInMemory(System.IO.Path.GetFileName(name), LibC.CloseOnExecute)) < 0
        )
        {
            space = scratch.Take(bytes);
            return;
        }
        Path = $"/proc/self/fd/{descriptor}";
    }

    /// <summary>To be opened as any file's, as often as one likes, until it is disposed of.</summary>
    public string Path { get; }

    public void Dispose()
    {
        if (descriptor >= 0)
            _ = LibC.Close(descriptor);
        else
            File.Delete(Path);
        space?.Dispose();
    }
}
