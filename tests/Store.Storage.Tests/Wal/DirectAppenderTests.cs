using Store.Storage.Wal;
using Xunit;

namespace Store.Storage.Tests;

[Tier2]
public sealed class DirectAppenderTests : IDisposable
{
    readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    [Fact]
    public void Appends_of_any_size_preserve_earlier_sectors_and_leave_the_rest_of_the_file_zeroed()
    {
        var (path, expected, end) = (directory["file"], new byte[1 << 20], 0);
        File.WriteAllBytes(path, expected);
        var random = new Random(1);
        int[][] sectorsPerOpening =
        [
            [1, 1, 6, 8, 3],
            [2, 256, 700, 1],
            [9, 1],
        ];
        foreach (var sizes in sectorsPerOpening)
        {
            using var appender = DirectAppender.TryOpen(path, end);
            Assert.True(appender is not null, "Set TMPDIR to a file system that supports direct I/O.");
            foreach (var sectors in sizes)
            {
                var bytes = expected.AsSpan(end, sectors * Frame.Sector);
                random.NextBytes(bytes);
                appender.Append(bytes);
                end += bytes.Length;
                Assert.Equal(expected, File.ReadAllBytes(path));
            }
        }
    }
}
