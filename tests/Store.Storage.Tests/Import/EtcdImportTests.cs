using Store.State.StateMachines;
using Store.Storage.Data;
using Store.Storage.Files;
using Store.Storage.Import;
using Xunit;

namespace Store.Storage.Tests;

/// <summary>Tests the import of a data directory that etcdutl restored.</summary>
public sealed class EtcdImportTests : IDisposable
{
    const string EtcdSegment = "0000000000000000-0000000000000000.wal";

    /// <summary>The WAL that etcdutl 3.5 writes for the first of two members, without the trailing zeros.</summary>
    const string EtcdWal = """
        BAAAAAAAAIQIBBAAAAAAAB4AAAAAAACCCAEQ+MzxqQYaFAigt4uZxrXHtxoQn4qx2Lns0YoWAAAOAAAAAAAAgggFENT0y5ENGgQIABAA
        AABhAAAAAAAAhwgCEN2ssboGGlcIARABGAEiTwgAEAAYoLeLmca1x7caIj97ImlkIjoxOTA0NzczNzkzNjM1ODE4NDAwLCJwZWVyVVJM
        cyI6WyJodHRwOi8vYToxIl0sIm5hbWUiOiJhIn0AAAAAAAAAYwAAAAAAAIUIAhDxy+P3DxpZCAEQARgCIlEIABAAGJHsueuh4aLszgEi
        QHsiaWQiOjE0OTA0ODE1ODQyMzQyMzY4Nzg1LCJwZWVyVVJMcyI6WyJodHRwOi8vYjoxIl0sIm5hbWUiOiJiIn0AAAAAABgAAAAAAAAA
        CAMQuOSdvwgaDggBEKC3i5nGtce3GhgCJwAAAAAAAIEIBRD9iLfPBhodCAIQARoXCKC3i5nGtce3GgiR7LnroeGi7M4BKAAA
        """;

    static readonly DataOwner EtcdIdentity = new(0x161547639b0c451f, new(0x1a6f1dac6322dba0));

    readonly TemporaryDirectory directory = new();

    string Snapshot => directory["snapshot.db"];

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Soak(Shard.Models)]
    public void An_import_that_is_interrupted_at_any_file_operation_is_completed_and_keeps_the_original(
        bool separateWal
    )
    {
        SampleSnapshot.Save(Snapshot, appendHash: false);
        var crashes = new List<string>();
        var (root, last) = (directory["running"], "");
        WriteEtcdDirectory(root, separateWal);
        Disk.BeforeOperation.Value = () =>
        {
            lock (crashes)
            {
                var now = string.Join(' ', Directory.GetFileSystemEntries(root, "*", SearchOption.AllDirectories));
                if (now != last)
                    crashes.Add(CopyTree(root, directory[$"crash-{crashes.Count}"]));
                last = now;
            }
        };
        Assert.NotNull(Import(root, separateWal));
        Disk.BeforeOperation.Value = null;

        Assert.Contains(crashes, crash => !Directory.Exists($"{crash}/data/member"));
        foreach (var crash in crashes)
        {
            Import(crash, separateWal);
            var kept = Assert.Single(Directory.GetDirectories($"{crash}/data"), path =>
                !path.EndsWith("/member", StringComparison.Ordinal)
            );
            Assert.Equal(File.ReadAllBytes(Snapshot), File.ReadAllBytes($"{kept}/member/snap/db"));
            using var data = DataDirectory.Open($"{crash}/data", separateWal ? $"{crash}/wal" : null);
            Assert.Equal(EtcdIdentity, data.Identity);
            var storage = data.OpenStorage(EtcdIdentity, new(), new(), StoredMetadata.Read);
            using var engine = storage.Engine;
            using var log = storage.Log;
            Assert.Equal(2, StateMachine.Open(engine, new()).View.KeyCount);
        }
    }

    [Fact]
    public void A_truncated_or_corrupt_etcd_WAL_never_yields_other_members()
    {
        var wal = Convert.FromBase64String(EtcdWal);
        var intact = Read(wal)!;
        for (var at = 0; at < wal.Length; at++)
        {
            var flipped = wal.ToArray();
            flipped[at] ^= (byte)(1 << (at % 8));
            foreach (var read in new[] { Read(flipped), Read(wal[..at]) }.OfType<RestoredEtcdLog>())
                Assert.True(read.Owner == intact.Owner && read.MembersJson.SequenceEqual(intact.MembersJson), $"{at}");
        }

        RestoredEtcdLog? Read(byte[] content)
        {
            File.WriteAllBytes(directory[EtcdSegment], content);
            return RestoredEtcdLog.Read(directory.Path);
        }
    }

    void WriteEtcdDirectory(string root, bool separateWal)
    {
        var wal = Directory.CreateDirectory(separateWal ? $"{root}/wal" : $"{root}/data/member/wal");
        File.WriteAllBytes(Path.Combine(wal.FullName, EtcdSegment), Convert.FromBase64String(EtcdWal));
        Directory.CreateDirectory($"{root}/data/member/snap");
        File.Copy(Snapshot, $"{root}/data/member/snap/db");
    }

    static string? Import(string root, bool separateWal) =>
        EtcdImport.Run(
            $"{root}/data",
            separateWal ? $"{root}/wal" : null,
            _ => SampleSnapshot.BootstrapRequest(),
            TimeProvider.System
        );

    static string CopyTree(string from, string to)
    {
        using var copy = System.Diagnostics.Process.Start("cp", ["-a", "--sparse=always", from, to]);
        copy.WaitForExit();
        return to;
    }
}
