using Store.Memory;
using Xunit;

namespace Store.Server.Tests;

public sealed class MappedCodeTests
{
    [Theory]
    [InlineData("r-xp", "/opt/my tools/store", 0, true)]
    [InlineData("r--p", "/usr/lib/libcrypto.so.3", 0, true)]
    [InlineData("r--p", "/usr/lib/libcrypto.so.3", 40, false)] // Relocated at startup.
    [InlineData("r--p", "/usr/lib/libcrypto.so.3", 0, false, 40)] // Relocated, and then swapped out.
    [InlineData("rw-p", "/opt/my tools/store", 0, false)] // May be written before it is unmapped.
    [InlineData("r-xp", "/usr/lib/libother.so", 0, false)] // May be unloaded.
    [InlineData("r-xp", "/memfd:librocksdb.so (deleted)", 0, false)] // Unmapping would only hide the memory.
    [InlineData("r--p", "", 0, false)]
    public void Only_mappings_that_can_be_read_again_from_their_file_are_unmapped(
        string access,
        string path,
        int anonymous,
        bool isUnmapped,
        int swapped = 0
    )
    {
        string[] smaps =
        [
            $"7f0000001000-7f0000009000 {access} 00001000 fe:00 1234                       {path}",
            "Rss:                  64 kB",
            $"Anonymous:      {anonymous, 8} kB",
            $"Swap:           {swapped, 8} kB",
            "7f0000009000-7f000000a000 rw-p 00000000 00:00 0 ",
            "Anonymous:             0 kB",
            "Swap:                  0 kB",
        ];
        var ranges = MappedCode.Unmodified(smaps, "/opt/my tools/store");
        Assert.Equal(isUnmapped ? ["7f0000001000-7f0000009000"] : [], ranges.Select(r => $"{r.Start:x}-{r.End:x}"));
    }
}
