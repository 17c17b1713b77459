using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Benchmarks;

/// <summary>Releases the memory and disk space that files occupy.</summary>
static partial class FileSpace
{
    const int DoNotNeed = 4;
    const int PunchHoleAndKeepSize = 3;

    static readonly string[] MemberDirectories = ["wal", "state", "reserve", "snap"];

    /// <summary>Removes a member's database from the page cache, so that the next reads go to the disk.</summary>
    public static void Evict(MemberProcess member)
    {
        var paths = DirectoriesOf(member)
            .SelectMany(directory => Directory.EnumerateFiles(directory, "*", SearchOption.AllDirectories))
            .Where(path => Path.GetExtension(path) == ".sst" || Path.GetFileName(path) == "index");
        foreach (var path in paths)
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

    public static long BytesOf(MemberProcess member) => DirectoriesOf(member).Sum(BytesIn);

    /// <summary>A listing of their parent would look like a copy, for which a member keeps obsolete files.</summary>
    static IEnumerable<string> DirectoriesOf(MemberProcess member) =>
        MemberDirectories.Select(name => Path.Combine(member.DataDirectory, "member", name)).Where(Directory.Exists);

    [LibraryImport("libc")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int posix_fadvise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("libc", SetLastError = true)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int fallocate(SafeFileHandle file, int mode, long offset, long length);
}
