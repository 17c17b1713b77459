using System.Buffers.Binary;
using Store.Raft;
using Store.State;
using Xunit;

namespace Store.Storage.Tests;

public sealed class SnapshotTests : IDisposable
{
    readonly TemporaryFolder folder = new();
    readonly StateDirectories senders;
    readonly StateDirectories receivers;
    readonly RocksEngine engine;
    readonly OutgoingSnapshot outgoing;

    public SnapshotTests()
    {
        senders = StateDirectories.Open(folder["sender"]);
        receivers = StateDirectories.Open(folder["receiver"]);
        engine = RocksEngine.Open(senders.Current, new());
        Write(0, 300);
        outgoing = Checkpoint(7);
    }

    /// <summary>Rows of a kilobyte each.</summary>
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
        folder.Dispose();
    }

    List<byte[]> Pieces()
    {
        var sender = new SnapshotSender(long.MaxValue);
        return [.. Copies(sender.Round(outgoing)), sender.End().ToArray()];
    }

    static List<byte[]> Copies(IEnumerable<ReadOnlyMemory<byte>> pieces) =>
        [.. pieces.Select(piece => piece.ToArray())];

    Task<ReceivedSnapshot> Receive(IEnumerable<byte[]> pieces) =>
        new SnapshotStore(receivers).ReceiveAsync(
            pieces.Select(piece => (ReadOnlyMemory<byte>)piece).ToAsyncEnumerable(),
            TestContext.Current.CancellationToken
        );

    [Fact]
    public void A_snapshot_that_does_not_fit_is_rejected_before_anything_is_written()
    {
        var bytes = outgoing.Files.Sum(file => file.SizeBytes);
        using var tooSmall = new SnapshotReceiver(folder["small"], () => bytes - 1);
        var failure = Assert.Throws<StorageException>(() => tooSmall.Take(Pieces()[0]));
        Assert.Equal(Protocol.ExitCode.DiskFull, failure.ExitCode);

        using var sufficient = new SnapshotReceiver(folder["sufficient"], () => bytes);
        Pieces().ForEach(piece => sufficient.Take(piece));
        Assert.NotNull(sufficient.Completed);
    }

    [Fact]
    public async Task A_received_snapshot_holds_the_same_rows()
    {
        using var received = await Receive(Pieces());
        Assert.Equal(new LogIndex(7), received.Metadata.Index);
        AssertSameRows(received);
    }

    [Fact]
    public async Task A_later_round_brings_only_what_was_written_since_and_is_the_snapshot()
    {
        var sender = new SnapshotSender(lastRoundBytes: 150_000);
        Assert.False(sender.IsLastRound(outgoing));
        var pieces = Copies(sender.Round(outgoing));
        Write(300, 100);
        using var later = Checkpoint(9);
        Assert.True(sender.IsLastRound(later));
        var again = Copies(sender.Round(later));

        Assert.InRange(again.Sum(piece => piece.Length), 100_000, 150_000);
        using var received = await Receive([.. pieces, .. again, sender.End().ToArray()]);
        Assert.Equal(new LogIndex(9), received.Metadata.Index);
        AssertSameRows(received);
    }

    [Fact]
    public async Task Files_that_a_later_round_does_not_have_are_removed_and_changed_ones_are_replaced()
    {
        var sender = new SnapshotSender(lastRoundBytes: 0);
        engine.Save([new byte[100_000]]);
        using var first = Checkpoint(8);
        var pieces = Copies(sender.Round(first));
        Write(0, 400);
        engine.Compact();
        engine.Save([new byte[100_001]]);
        using var later = Checkpoint(9);

        using var received = await Receive([.. pieces, .. Copies(sender.Round(later)), sender.End().ToArray()]);
        Assert.Equal(
            later.Files.Select(file => (file.Name, file.SizeBytes)),
            new DirectoryInfo(received.Folder)
                .GetFiles()
                .Where(file => file.Name != SnapshotManifest.Name)
                .OrderBy(file => file.Name, StringComparer.Ordinal)
                .Select(file => (file.Name, file.Length))
        );
        AssertSameRows(received);
    }

    [Fact]
    public void Rounds_go_on_after_a_large_one_and_end_when_they_never_get_smaller()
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
    public async Task A_file_that_never_came_cannot_be_kept()
    {
        var begin = SnapshotPiece.Make(SnapshotPieceKind.Begin, 0, "format 1\nindex 7\nterm 2\npart 0 0 a.sst\n"u8);
        var kept = SnapshotPiece.Make(SnapshotPieceKind.PartKept, 1, new byte[4]);
        await AssertRefused([begin, kept, SnapshotPiece.Make(SnapshotPieceKind.End, 2, [])]);
    }

    void AssertSameRows(ReceivedSnapshot received)
    {
        using var copy = RocksEngine.Open(received.Folder, new());
        var sent = engine
            .Scan(Table.Revisions, default, null)
            .Select(row => Convert.ToHexString([.. row.Key, .. row.Value]));
        Assert.Equal(
            sent,
            copy.Scan(Table.Revisions, default, null).Select(row => Convert.ToHexString([.. row.Key, .. row.Value]))
        );
    }

    /// <summary>The log may begin behind it already, and then the next start needs it.</summary>
    [Fact]
    public async Task A_snapshot_that_cannot_be_put_in_use_stays()
    {
        Directory.CreateDirectory(folder["receiver/current.tmp/blocked"]);
        using (var received = await Receive(Pieces()))
            Assert.Throws<StorageException>(() => new SnapshotStore(receivers).Install(received, new()));
        Assert.NotNull(receivers.FindComplete(new(7), new(2)));
    }

    [Fact]
    public async Task Pieces_that_are_changed_lost_doubled_or_exchanged_leave_nothing_behind()
    {
        var pieces = Pieces();
        var random = new Random(5);
        for (var i = 0; i < pieces.Count; i++)
        {
            var at = i;
            var flipped = (byte[])pieces[at].Clone();
            flipped[random.Next(flipped.Length)] ^= (byte)(1 << random.Next(8));
            await AssertRefused([.. pieces[..at], flipped, .. pieces[(at + 1)..]]);
            await AssertRefused([.. pieces[..at], .. pieces[(at + 1)..]]);
            await AssertRefused([.. pieces[..at], pieces[at], .. pieces[at..]]);
            await AssertRefused(pieces[..at]);
            if (at > 0)
                await AssertRefused([.. pieces[..(at - 1)], pieces[at], pieces[at - 1], .. pieces[(at + 1)..]]);
        }
        Assert.Empty(Directory.GetDirectories(folder["receiver"]));
    }

    async Task AssertRefused(IEnumerable<byte[]> pieces)
    {
        var refusal = await Assert.ThrowsAsync<StorageException>(() => Receive(pieces));
        Assert.Contains("the received snapshot cannot be used", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("../evil")]
    [InlineData("snapshot")]
    [InlineData(".hidden")]
    [InlineData("a/b")]
    public async Task Names_that_could_leave_the_folder_are_refused(string name)
    {
        var begin = SnapshotPiece.Make(
            SnapshotPieceKind.Begin,
            0,
            System.Text.Encoding.UTF8.GetBytes($"format 1\nindex 7\nterm 2\npart 0 3 {name}\n")
        );
        await AssertRefused([begin]);
    }
}
