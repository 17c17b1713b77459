using System.Globalization;
using System.Runtime.InteropServices;

namespace Store.Memory;

/// <summary>
/// Removes the unmodified pages of the executable and its large libraries from the resident set. Most of them were
/// needed only at startup. They stay in the page cache, so a page that is used again is mapped without disk access,
/// and the kernel can reclaim the others first.
/// </summary>
static partial class MappedCode
{
    const int DontNeed = 4;

    /// <summary>These libraries are never unloaded, so their addresses cannot be reused for other memory.</summary>
    static readonly string[] Libraries = ["librocksdb.so", "libcrypto.so", "libssl.so"];

    public static void Unmap()
    {
        foreach (var (start, end) in Unmodified(File.ReadLines("/proc/self/smaps"), Environment.ProcessPath).ToList())
            _ = Advise(start, end - start, DontNeed);
    }

    /// <summary>
    /// Returns the address ranges of the read-only mappings that equal their files. Relocations and breakpoints leave
    /// anonymous pages in a mapping, which would be lost. Those pages are either resident or swapped out.
    /// </summary>
    /// <param name="smaps">The lines of /proc/PID/smaps.</param>
    internal static IEnumerable<(nuint Start, nuint End)> Unmodified(IEnumerable<string> smaps, string? executable)
    {
        string[]? range = null;
        foreach (var line in smaps)
        {
            var isZero = line.EndsWith(" 0 kB", StringComparison.Ordinal);
            if (line.StartsWith("Anonymous:", StringComparison.Ordinal) && !isZero)
                range = null;
            else if (line.StartsWith("Swap:", StringComparison.Ordinal))
            {
                if (range is [var start, var end] && isZero)
                    yield return (Address(start), Address(end));
                range = null;
            }
            else if (
                line.Contains('/')
                && line.Split(' ', 6, StringSplitOptions.TrimEntries)
                    is [var addresses, "r--p" or "r-xp", _, _, _, var path]
                && (path == executable || IsLibrary(Path.GetFileName(path)))
            )
                range = addresses.Split('-');
        }
    }

    static bool IsLibrary(string name) => Libraries.Any(library => name.StartsWith(library, StringComparison.Ordinal));

    static nuint Address(string hex) => nuint.Parse(hex, NumberStyles.HexNumber, CultureInfo.InvariantCulture);

    [LibraryImport("libc", EntryPoint = "madvise")]
    private static partial int Advise(nuint address, nuint length, int advice);
}
