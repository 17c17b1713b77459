using System.Buffers.Binary;
using Store.Raft;
using Store.State;
using Xunit;

namespace Store.Storage.Tests;

/// <summary>An engine notices corrupt files, remembers that, keeps working, and passes them to no other member.
/// </summary>
public sealed class CorruptionTests : IDisposable
{
    static readonly SnapshotMetadata Point = new(new(7), new(2), MembershipConfig.Of(new NodeId(1)));

    readonly TemporaryFolder folder = new();
    readonly StateDirectories folders;
    readonly List<string> repaired = [];
    RocksEngine engine;

    public CorruptionTests()
    {
        folders = StateDirectories.Open(folder["state"]);
        engine = RocksEngine.Open(folders.Current, new());
        WriteAndFlush(300);
        engine.Save([new byte[1000]]);
    }

    public enum Damage
    {
        FlipData,
        FlipFooter,
        Truncate,
        Delete,
    }

    public static TheoryData<Damage> Damages => [.. Enum.GetValues<Damage>()];

    [Theory]
    [MemberData(nameof(Damages))]
    public void The_scrubber_finds_a_corrupt_table(Damage damage)
    {
        Scrub();
        Assert.False(engine.IsCorrupt);
        Inflict(damage, Largest("*.sst"));
        Scrub();
        Assert.True(engine.IsCorrupt);
    }

    [Theory]
    [MemberData(nameof(Damages))]
    public void The_sender_of_a_snapshot_finds_a_corrupt_table(Damage damage)
    {
        Inflict(damage, Largest("*.sst"));
        Assert.True(Assert.Throws<StorageException>(Pieces).IsCorruption);
        Assert.True(engine.IsCorrupt);
    }

    [Fact]
    public void No_flipped_byte_of_the_manifest_goes_unnoticed()
    {
        var content = File.ReadAllBytes(Largest("MANIFEST-*"));
        StateFileChecks.Manifest(new MemoryStream(content), content.Length);
        for (var offset = 0; offset < content.Length; offset++)
        {
            content[offset] ^= 0x10;
            var failure = Record.Exception(() => StateFileChecks.Manifest(new MemoryStream(content), content.Length));
            Assert.True(failure is InvalidDataException or EndOfStreamException, $"offset {offset}");
            content[offset] ^= 0x10;
        }
    }

    [Fact]
    public async Task A_corrupt_index_is_left_out_of_a_snapshot()
    {
        Inflict(Damage.FlipData, Largest("index"));
        using var received = await ReceiveAsync(Pieces());
        SnapshotStore.Check(received, _ => Point);
        Assert.False(File.Exists(Path.Combine(received.Folder, "index")));
        Assert.False(engine.IsCorrupt);
    }

    [Fact]
    public async Task The_receiver_rejects_a_table_that_the_sender_did_not_verify()
    {
        using var snapshot = new SnapshotStore(folders).Create(engine, _ => Point);
        ((Dictionary<string, StateFile>)snapshot.Tables).Clear();
        Inflict(Damage.FlipData, Largest("*.sst"));
        using var received = await ReceiveAsync(PiecesOf(snapshot));
        Assert.Throws<StorageException>(() => SnapshotStore.Check(received, _ => Point));
    }

    /// <summary>RocksDB would reject writes after the failed compaction, and stall them from 36 files in level 0.
    /// </summary>
    [Fact]
    public void A_failed_background_compaction_is_reported_and_stops_no_writes()
    {
        Inflict(Damage.FlipData, Largest("*.sst"));
        for (var i = 0; i < 5; i++)
            WriteAndFlush(2);
        Assert.True(SpinWait.SpinUntil(() => engine.IsCorrupt, TimeSpan.FromSeconds(30)));
        for (var i = 0; i < 45; i++)
            WriteAndFlush(2);
        Assert.NotNull(engine.Get(Table.Revisions, Key(299)));
    }

    [Fact]
    public void A_finding_survives_a_restart_until_all_files_are_verified()
    {
        var table = Largest("*.sst");
        Inflict(Damage.FlipData, table);
        Assert.True(Assert.Throws<StorageException>(() => engine.Get(Table.Revisions, Key(0))).IsCorruption);
        Reopen();
        Assert.True(engine.IsCorrupt);
        Scrub();
        Assert.True(engine.IsCorrupt);

        Inflict(Damage.FlipData, table);
        Scrub();
        Reopen();
        Assert.False(engine.IsCorrupt);
    }

    [Theory]
    [InlineData("MANIFEST-*", Damage.FlipData)]
    [InlineData("MANIFEST-*", Damage.Delete)]
    [InlineData("CURRENT", Damage.Truncate)]
    [InlineData("index", Damage.FlipFooter)]
    public void The_scrubber_repairs_files_that_are_derived_from_memory(string pattern, Damage damage)
    {
        Inflict(damage, Largest(pattern));
        Scrub();
        Scrub();
        Assert.Single(repaired);
        Reopen();
        Assert.False(engine.IsCorrupt);
        Assert.Equal(300, engine.Scan(Table.Revisions, default, null).Count());
    }

    [Theory]
    [InlineData("IO error: While pread offset 0 len 8: /d/000009.sst: Input/output error", true)]
    [InlineData("IO error: While appending to file: /d/000009.sst: Input/output error", false)]
    [InlineData("IO error: While open a file for random read: /d/000009.sst: Too many open files", false)]
    public void Only_failed_reads_count_as_corruption(string status, bool expected) =>
        Assert.Equal(expected, StorageFaults.IsUnreadable(status));

    public void Dispose()
    {
        engine.Dispose();
        folder.Dispose();
    }

    static byte[] Key(int number) => BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(number));

    void WriteAndFlush(int rows)
    {
        var (random, batch) = (new Random(rows), new EngineBatch());
        for (var i = 0; i < rows; i++)
        {
            var value = new byte[1000];
            random.NextBytes(value);
            batch.Put(Table.Revisions, Key(i), value);
        }
        engine.Write(batch);
        engine.Flush();
    }

    void Reopen()
    {
        engine.Dispose();
        engine = RocksEngine.Open(folders.Current, new());
    }

    void Scrub() => new StateScrub(engine, new(_ => { }), repaired.Add).Run();

    List<byte[]> Pieces()
    {
        using var snapshot = new SnapshotStore(folders).Create(engine, _ => Point);
        return PiecesOf(snapshot);
    }

    static List<byte[]> PiecesOf(OutgoingSnapshot snapshot)
    {
        var sender = new SnapshotSender(long.MaxValue);
        return [.. sender.Round(snapshot).Select(piece => piece.ToArray()), sender.End().ToArray()];
    }

    Task<ReceivedSnapshot> ReceiveAsync(List<byte[]> pieces) =>
        new SnapshotStore(StateDirectories.Open(folder["receiver"])).ReceiveAsync(
            pieces.Select(piece => (ReadOnlyMemory<byte>)piece).ToAsyncEnumerable(),
            TestContext.Current.CancellationToken
        );

    string Largest(string pattern) =>
        new DirectoryInfo(folders.Current).GetFiles(pattern).MaxBy(file => file.Length)!.FullName;

    static void Inflict(Damage damage, string path)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite);
        var length = RandomAccess.GetLength(file);
        if (damage == Damage.Delete)
            File.Delete(path);
        else if (damage == Damage.Truncate)
            RandomAccess.SetLength(file, length / 2);
        else
        {
            var (offset, content) = (damage == Damage.FlipData ? 100 : length - 20, new byte[1]);
            RandomAccess.Read(file, content, offset);
            RandomAccess.Write(file, [(byte)(content[0] ^ 1)], offset);
        }
    }
}
