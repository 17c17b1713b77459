using System.Buffers.Binary;
using Store.Raft;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.Storage.Engine;
using Store.Storage.Snapshots;
using Xunit;

namespace Store.Storage.Tests;

/// <summary>
/// Verifies that the engine detects corrupt files, records the corruption, keeps working, and never sends those files
/// to another member.
/// </summary>
public sealed class CorruptionTests : IDisposable
{
    static readonly SnapshotMetadata Point = new(new(7), new(2), MembershipConfig.Of(new NodeId(1)));

    readonly TemporaryDirectory directory = new();
    readonly StateDirectories directories;
    readonly List<string> repaired = [];
    RocksEngine engine;

    public CorruptionTests()
    {
        directories = StateDirectories.Open(directory["state"]);
        engine = RocksEngine.Open(directories.Current, new());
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
        ApplyDamage(damage, Largest("*.sst"));
        Scrub();
        Assert.True(engine.IsCorrupt);
    }

    [Theory]
    [MemberData(nameof(Damages))]
    public void The_sender_of_a_snapshot_finds_a_corrupt_table(Damage damage)
    {
        ApplyDamage(damage, Largest("*.sst"));
        Assert.True(Assert.Throws<StorageException>(Chunks).IsCorruption);
        Assert.True(engine.IsCorrupt);
    }

    [Fact]
    public void Every_flipped_byte_in_the_MANIFEST_is_detected()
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
    public async Task A_corrupt_index_is_omitted_from_a_snapshot()
    {
        ApplyDamage(Damage.FlipData, Largest("index"));
        using var received = await ReceiveAsync(Chunks());
        SnapshotStore.Check(received, _ => Point);
        Assert.False(File.Exists(Path.Combine(received.DirectoryPath, "index")));
        Assert.False(engine.IsCorrupt);
    }

    [Fact]
    public async Task The_receiver_rejects_a_table_that_the_sender_did_not_verify()
    {
        using var snapshot = new SnapshotStore(directories).Create(engine, _ => Point);
        ((Dictionary<string, StateFile>)snapshot.Tables).Clear();
        ApplyDamage(Damage.FlipData, Largest("*.sst"));
        using var received = await ReceiveAsync(ChunksOf(snapshot));
        Assert.Throws<StorageException>(() => SnapshotStore.Check(received, _ => Point));
    }

    /// <summary>
    /// By default, RocksDB rejects writes after a failed compaction and stalls them once level 0 has 36 files.
    /// </summary>
    [Fact]
    public void A_failed_background_compaction_is_reported_and_does_not_stop_writes()
    {
        ApplyDamage(Damage.FlipData, Largest("*.sst"));
        for (var i = 0; i < 5; i++)
            WriteAndFlush(2);
        Assert.True(SpinWait.SpinUntil(() => engine.IsCorrupt, TimeSpan.FromSeconds(30)));
        for (var i = 0; i < 45; i++)
            WriteAndFlush(2);
        Assert.NotNull(engine.Get(Table.Revisions, Key(299)));
    }

    [Fact]
    public void Detected_corruption_is_remembered_across_restarts_until_all_files_are_verified()
    {
        var table = Largest("*.sst");
        ApplyDamage(Damage.FlipData, table);
        Assert.True(Assert.Throws<StorageException>(() => engine.Get(Table.Revisions, Key(0))).IsCorruption);
        Reopen();
        Assert.True(engine.IsCorrupt);
        Scrub();
        Assert.True(engine.IsCorrupt);

        ApplyDamage(Damage.FlipData, table);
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
        ApplyDamage(damage, Largest(pattern));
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
        directory.Dispose();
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
        engine = RocksEngine.Open(directories.Current, new());
    }

    void Scrub() => new StateScrub(engine, new(_ => { }), repaired.Add).Run();

    List<byte[]> Chunks()
    {
        using var snapshot = new SnapshotStore(directories).Create(engine, _ => Point);
        return ChunksOf(snapshot);
    }

    static List<byte[]> ChunksOf(OutgoingSnapshot snapshot)
    {
        var sender = new SnapshotSender(long.MaxValue);
        return [.. sender.Round(snapshot).Select(chunk => chunk.ToArray()), sender.End().ToArray()];
    }

    Task<ReceivedSnapshot> ReceiveAsync(List<byte[]> chunks) =>
        new SnapshotStore(StateDirectories.Open(directory["receiver"])).ReceiveAsync(
            chunks.Select(chunk => (ReadOnlyMemory<byte>)chunk).ToAsyncEnumerable(),
            TestContext.Current.CancellationToken
        );

    string Largest(string pattern) =>
        new DirectoryInfo(directories.Current).GetFiles(pattern).MaxBy(file => file.Length)!.FullName;

    static void ApplyDamage(Damage damage, string path)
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
