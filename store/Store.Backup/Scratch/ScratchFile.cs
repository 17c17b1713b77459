using Store.Backup.Format;
using Store.Storage;

namespace Store.Backup.Scratch;

/// <summary>
/// A temporary file that is kept in memory if it is small and on disk otherwise. Without in-memory files, every
/// merge at feature level 1 would write plaintext to disk, and delay the WAL writes of a member on the same disk.
/// </summary>
sealed class ScratchFile : IDisposable
{
    /// <summary>
    /// The maximum size of an in-memory file in bytes. It equals the maximum content size of one backup part.
    /// </summary>
    internal const long MaxMemoryBytes = PartCodec.MaxPlainBytes;

    /// <summary>The descriptor of the in-memory file, or -1 if the file is on disk.</summary>
    readonly int descriptor = -1;

    /// <summary>The reservation of scratch space for a file on disk.</summary>
    readonly IDisposable? reservation;

    bool isDisposed;

    /// <summary>Creates an in-memory file or reserves space for a file on disk.</summary>
    /// <param name="name">The name of the file in the scratch directory, if it is stored on disk.</param>
    /// <param name="bytes">The size of the content.</param>
    /// <param name="totalBytes">The total size of all content that is processed together with this file.</param>
    /// <exception cref="BackupException">There is not enough scratch space.</exception>
    public ScratchFile(ScratchSpace scratch, string name, long bytes, long totalBytes = 0)
    {
        Path = scratch.PathOf(name);
        // In-memory files are not always available. They are opened through /proc, which may be missing in a chroot,
        // and some containers deny memfd_create.
        if (
            Math.Max(bytes, totalBytes) > MaxMemoryBytes
            || !Directory.Exists("/proc/self/fd")
            || (descriptor = LibC.CreateInMemory(System.IO.Path.GetFileName(name), LibC.CloseOnExecute)) < 0
        )
        {
            reservation = scratch.Reserve(bytes);
            return;
        }
        Path = $"/proc/self/fd/{descriptor}";
    }

    /// <summary>The path of the file. It can be opened any number of times until this object is disposed.</summary>
    public string Path { get; }

    public void Dispose()
    {
        if (Interlocked.Exchange(ref isDisposed, true))
            return;
        if (descriptor >= 0)
            _ = LibC.Close(descriptor);
        else
            File.Delete(Path);
        reservation?.Dispose();
    }
}
