using System.Buffers.Binary;
using Store.Raft;
using Store.Raft.Membership;
using Store.State.Engine;
using Store.Storage.Engine;
using Store.Storage.Snapshots;
using Xunit;

namespace Store.Storage.Tests;

public sealed class SnapshotTests : IDisposable
{
    readonly TemporaryDirectory directory = new();
    readonly StateDirectories senders;
    readonly StateDirectories receivers;
    readonly RocksEngine engine;
    readonly OutgoingSnapshot outgoing;

    public SnapshotTests()
    {
        senders = StateDirectories.Open(directory["sender"]);
        receivers = StateDirectories.Open(directory["receiver"]);
        engine = RocksEngine.Open(senders.Current, new());
        Write(0, 300);
        outgoing = Checkpoint(7);
    }

    /// <summary>Writes <paramref name="count"/> rows of 1,000 bytes each.</summary>
    void Write(int first, int count)
    {
        var random = new Random(first);
        var batch = new EngineBatch();
        for (var i = first; i < first + count; i++)
        {
            var value = new byte[1000];
            random.NextBytes(value);
            batch.Put(Table.Revisions, BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(i)), value);
        }
        engine.Write(batch);
    }

    OutgoingSnapshot Checkpoint(ulong index) =>
        new SnapshotStore(senders).Create(engine, _ => new(new(index), new(2), MembershipConfig.Of(new NodeId(1))));

    public void Dispose()
    {
        outgoing.Dispose();
        engine.Dispose();
        directory.Dispose();
    }

    List<byte[]> Chunks()
    {
        var sender = new SnapshotSender(long.MaxValue);
        return [.. Copies(sender.Round(outgoing)), sender.End().ToArray()];
    }

    static List<byte[]> Copies(IEnumerable<ReadOnlyMemory<byte>> chunks) =>
        [.. chunks.Select(chunk => chunk.ToArray())];

    Task<ReceivedSnapshot> Receive(IEnumerable<byte[]> chunks) =>
        new SnapshotStore(receivers).ReceiveAsync(
            chunks.Select(chunk => (ReadOnlyMemory<byte>)chunk).ToAsyncEnumerable(),
            TestContext.Current.CancellationToken
        );

    [Fact]
    public void A_snapshot_that_does_not_fit_is_rejected_before_anything_is_written()
    {
        var bytes = outgoing.Files.Sum(file => file.SizeBytes);
        using var tooSmall = new SnapshotReceiver(directory["small"], () => bytes - 1);
        var failure = Assert.Throws<StorageException>(() => tooSmall.Receive(Chunks()[0]));
        Assert.Equal(Protocol.ExitCode.DiskFull, failure.ExitCode);

        using var sufficient = new SnapshotReceiver(directory["sufficient"], () => bytes);
        Chunks().ForEach(chunk => sufficient.Receive(chunk));
        Assert.NotNull(sufficient.Completed);
    }

    [Fact]
    public async Task A_received_snapshot_contains_the_same_rows()
    {
        using var received = await Receive(Chunks());
        Assert.Equal(new LogIndex(7), received.Metadata.Index);
        AssertSameRows(received);
    }

    [Fact]
    public async Task A_later_round_sends_only_new_data_and_completes_the_snapshot()
    {
        var sender = new SnapshotSender(lastRoundBytes: 150_000);
        Assert.False(sender.IsLastRound(outgoing));
        var chunks = Copies(sender.Round(outgoing));
        Write(300, 100);
        using var later = Checkpoint(9);
        Assert.True(sender.IsLastRound(later));
        var secondRound = Copies(sender.Round(later));

        Assert.InRange(secondRound.Sum(chunk => chunk.Length), 100_000, 150_000);
        using var received = await Receive([.. chunks, .. secondRound, sender.End().ToArray()]);
        Assert.Equal(new LogIndex(9), received.Metadata.Index);
        AssertSameRows(received);
    }

    [Fact]
    public async Task A_later_round_removes_obsolete_files_and_replaces_changed_ones()
    {
        var sender = new SnapshotSender(lastRoundBytes: 0);
        engine.Save([new byte[100_000]]);
        using var first = Checkpoint(8);
        var chunks = Copies(sender.Round(first));
        Write(0, 400);
        engine.Compact();
        engine.Save([new byte[100_001]]);
        using var later = Checkpoint(9);

        using var received = await Receive([.. chunks, .. Copies(sender.Round(later)), sender.End().ToArray()]);
        Assert.Equal(
            later.Files.Select(file => (file.Name, file.SizeBytes)),
            new DirectoryInfo(received.DirectoryPath)
                .GetFiles()
                .Where(file => file.Name != SnapshotManifest.Name)
                .OrderBy(file => file.Name, StringComparer.Ordinal)
                .Select(file => (file.Name, file.Length))
        );
        AssertSameRows(received);
    }

    [Fact]
    public void Rounds_continue_after_a_large_round_and_stop_if_they_do_not_shrink()
    {
        var sender = new SnapshotSender(lastRoundBytes: 0);
        var rounds = 0;
        for (var isLast = false; !isLast; rounds++)
        {
            Write(300 * rounds, 300);
            using var snapshot = Checkpoint(9);
            isLast = sender.IsLastRound(snapshot);
            Copies(sender.Round(snapshot));
        }
        Assert.InRange(rounds, 5, 6);
    }

    [Fact]
    public async Task A_file_that_was_never_received_cannot_be_marked_as_unchanged()
    {
        var begin = SnapshotChunk.Create(SnapshotChunkKind.Begin, 0, "format 1\nindex 7\nterm 2\npart 0 0 a.sst\n"u8);
        var kept = SnapshotChunk.Create(SnapshotChunkKind.PartUnchanged, 1, new byte[4]);
        await AssertRejected([begin, kept, SnapshotChunk.Create(SnapshotChunkKind.End, 2, [])]);
    }

    void AssertSameRows(ReceivedSnapshot received)
    {
        using var copy = RocksEngine.Open(received.DirectoryPath, new());
        var sent = engine
            .Scan(Table.Revisions, default, null)
            .Select(row => Convert.ToHexString([.. row.Key, .. row.Value]));
        Assert.Equal(
            sent,
            copy.Scan(Table.Revisions, default, null).Select(row => Convert.ToHexString([.. row.Key, .. row.Value]))
        );
    }

    /// <summary>
    /// The log may already have been reset to start after the snapshot. In that case, the member needs the snapshot at
    /// its next startup.
    /// </summary>
    [Fact]
    public async Task A_snapshot_that_fails_to_install_is_kept()
    {
        Directory.CreateDirectory(directory["receiver/current.tmp/blocked"]);
        using (var received = await Receive(Chunks()))
            Assert.Throws<StorageException>(() => new SnapshotStore(receivers).Install(received, new()));
        Assert.NotNull(receivers.FindComplete(new(7), new(2)));
    }

    [Fact]
    public async Task Modified_missing_duplicated_or_reordered_chunks_are_rejected_and_leave_no_files()
    {
        var chunks = Chunks();
        var random = new Random(5);
        for (var i = 0; i < chunks.Count; i++)
        {
            var at = i;
            var flipped = (byte[])chunks[at].Clone();
            flipped[random.Next(flipped.Length)] ^= (byte)(1 << random.Next(8));
            await AssertRejected([.. chunks[..at], flipped, .. chunks[(at + 1)..]]);
            await AssertRejected([.. chunks[..at], .. chunks[(at + 1)..]]);
            await AssertRejected([.. chunks[..at], chunks[at], .. chunks[at..]]);
            await AssertRejected(chunks[..at]);
            if (at > 0)
                await AssertRejected([.. chunks[..(at - 1)], chunks[at], chunks[at - 1], .. chunks[(at + 1)..]]);
        }
        Assert.Empty(Directory.GetDirectories(directory["receiver"]));
    }

    async Task AssertRejected(IEnumerable<byte[]> chunks)
    {
        var rejection = await Assert.ThrowsAsync<StorageException>(() => Receive(chunks));
        Assert.Contains("received snapshot", rejection.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("../evil")]
    [InlineData("snapshot")]
    [InlineData(".hidden")]
    [InlineData("a/b")]
    public async Task File_names_that_could_escape_the_directory_are_rejected(string name)
    {
        var begin = SnapshotChunk.Create(
            SnapshotChunkKind.Begin,
            0,
            System.Text.Encoding.UTF8.GetBytes($"format 1\nindex 7\nterm 2\npart 0 3 {name}\n")
        );
        await AssertRejected([begin]);
    }
}
