using Store.Protocol;
using Store.Storage.Data;
using Xunit;

namespace Store.Storage.Tests;

/// <content>Tests files whose reads fail with EIO at startup.</content>
public sealed partial class DataDirectoryTests
{
    [Theory]
    [InlineData("*.wal", CorruptPart.Log)]
    [InlineData("current", CorruptPart.State)]
    [InlineData("MANIFEST-*", CorruptPart.State)]
    public void A_bad_sector_is_reported_as_corruption_of_the_log_or_state_that_contains_it(
        string pattern,
        CorruptPart part
    )
    {
        CreateWithBadSector(pattern);
        Assert.Equal(ExitCode.DataCorrupt, Assert.Throws<StorageException>(() => Start()).ExitCode);
        using var data = DataDirectory.Open(directory["m"]);
        Assert.Equal(part, data.Quarantine.FindCorruptPart(Member.Describe));
    }

    [Fact]
    public void A_saved_index_with_a_bad_sector_is_ignored()
    {
        CreateWithBadSector("index");
        using var member = Start();
        Assert.Empty(member.Engine.ReadSaved());
    }

    void CreateWithBadSector(string pattern)
    {
        using (var member = Start())
        {
            member.Append(1, 5, 1);
            member.Apply(5, 1);
            member.Engine.Flush();
            member.Engine.Save([new byte[100]]);
        }
        var path = Directory.GetFiles(directory["m"], pattern, SearchOption.AllDirectories).Max()!;
        File.Delete(path);
        // Address zero is never mapped, so reading this file from its start fails with EIO.
        File.CreateSymbolicLink(path, "/proc/self/mem");
    }
}
