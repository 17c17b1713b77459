using Store.Protocol;
using Store.Storage.Data;
using Xunit;
using static Store.Storage.Tests.StoredMember;

namespace Store.Storage.Tests;

/// <summary>Starts members whose files are truncated, missing or modified, or fail with EIO.</summary>
public sealed class DataDirectoryCorruptionTests : IDisposable
{
    readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    StoredMember Start() => new(directory["m"], One);

    [Theory]
    [InlineData("CURRENT")]
    [InlineData("MANIFEST-*")]
    public void A_state_with_truncated_or_missing_metadata_keeps_its_tables(string pattern)
    {
        using (var member = Start())
        {
            member.Append(1, 300, 1);
            member.Apply(300, 1);
            member.Engine.Flush();
            member.Storage.Log.Compact(new(300));
        }
        var engine = directory["m/member/state/engine-00000001"];
        var file = Directory.GetFiles(engine, pattern).Single();
        if (pattern == "CURRENT")
            File.Delete(file);
        else
            File.WriteAllBytes(file, File.ReadAllBytes(file)[..^20]);
        var files = Directory.GetFiles(engine);

        Assert.Equal(ExitCode.DataCorrupt, Assert.Throws<StorageException>(() => Start()).ExitCode);
        Assert.Equal(files, Directory.GetFiles(engine));
        using var data = DataDirectory.Open(directory["m"]);
        Assert.Equal(CorruptPart.State, data.Quarantine.FindCorruptPart(Describe));
    }

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, false)]
    [InlineData(false, true)]
    public void The_identity_is_restored_from_a_copy(bool isMissing, bool isPeersFileCorrupt)
    {
        using (var member = Start())
            member.Data.SavePeers(new(1), []);
        var identity = directory["m/member/identity"];
        var original = File.ReadAllText(identity);
        if (isMissing)
            File.Delete(identity);
        else
            File.WriteAllText(identity, original.Replace("a1", "a3", StringComparison.Ordinal));
        if (isPeersFileCorrupt)
            File.WriteAllText(directory["m/member/peers"], "corrupt");

        using var restarted = Start();
        Assert.Contains("redundant copy", Assert.Single(restarted.Data.Notices), StringComparison.Ordinal);
        Assert.Equal(original, File.ReadAllText(identity));
    }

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
        Assert.Equal(part, data.Quarantine.FindCorruptPart(Describe));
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
