using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Benchmarks;

/// <summary>Releases the memory and disk space that files occupy.</summary>
static partial class FileSpace
{
    const int DoNotNeed = 4;
    const int PunchHoleAndKeepSize = 3;

    /// <summary>Removes the files in a directory from the page cache, so that the next reads go to the disk.</summary>
    public static void Evict(string directory)
    {
        foreach (
            var path in Directory
                .EnumerateFiles(directory, "*.sst", SearchOption.AllDirectories)
                .Concat(Directory.EnumerateFiles(directory, "index", SearchOption.AllDirectories))
        )
        {
            try
            {
                using var file = File.OpenHandle(path, share: FileShare.ReadWrite);
                _ = posix_fadvise(file, 0, 0, DoNotNeed);
            }
            catch (FileNotFoundException)
            {
                // A compaction has deleted the file.
            }
        }
    }

    /// <summary>Frees the first bytes of a file without changing its length.</summary>
    public static void Discard(SafeFileHandle file, long bytes)
    {
        if (fallocate(file, PunchHoleAndKeepSize, 0, bytes) != 0)
            throw new IOException($"Cannot free a part of a file: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    /// <summary>Returns the total length of the files in a directory that is being modified.</summary>
    public static long BytesIn(string directory) =>
        new DirectoryInfo(directory)
            .EnumerateFiles("*", SearchOption.AllDirectories)
            .Sum(file => file.Exists ? file.Length : 0);

    [LibraryImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int posix_fadvise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int fallocate(SafeFileHandle file, int mode, long offset, long length);
}
