using System.Buffers.Binary;
using System.Text;
using Store.State;

namespace Store.Storage;

/// <summary>
/// Cuts the state into pieces for one receiver, in rounds. Each round is a whole checkpoint, but has the content only
/// of files that the round before did not have. RocksDB never changes a table's file, so a round has what was written
/// during the one before, and what RocksDB has compacted meanwhile. The log has to be kept for the last round alone.
/// </summary>
/// <remarks>Each piece is to be sent as a message of its own, and given to <see cref="SnapshotStore.ReceiveAsync"/> on
/// the other side as it is. Its memory is used again for the next one.</remarks>
/// <param name="lastRoundBytes">A round that is no larger is the last.</param>
public sealed class SnapshotSender(long lastRoundBytes)
{
    const int PieceBytes = 64 << 10;

    /// <summary>A smaller file is sent in each round: RocksDB writes some anew under the same name, and the times of
    /// files are coarse.</summary>
    const long KeptBytesMin = 64 << 10;

    /// <summary>After so many rounds that were not smaller by a quarter, the next is the last whatever its size. One or
    /// two may be large because RocksDB has compacted.</summary>
    const int VainRoundsMax = 3;

    readonly byte[] piece = new byte[PieceBytes];

    /// <summary>What the receiver has, with the checksums.</summary>
    Dictionary<CheckpointFile, uint> sent = [];
    long smallestRound = long.MaxValue;
    int vainRounds;
    uint number;

    /// <summary>The bytes of files in all rounds so far.</summary>
    public long SentBytes { get; private set; }

    public bool IsSmallRound(OutgoingSnapshot snapshot) => UnsentBytes(snapshot) <= lastRoundBytes;

    public bool IsLastRound(OutgoingSnapshot snapshot) => IsSmallRound(snapshot) || vainRounds == VainRoundsMax;

    /// <summary>The pieces of one round, in order. Blocks for the disk.</summary>
    /// <exception cref="StorageException">A file cannot be read, or differs from what was written.</exception>
    public IEnumerable<ReadOnlyMemory<byte>> Round(OutgoingSnapshot snapshot)
    {
        var bytes = UnsentBytes(snapshot);
        vainRounds += bytes > smallestRound / 4 * 3 ? 1 : 0;
        smallestRound = Math.Min(smallestRound, bytes);
        var before = sent;
        sent = [];
        yield return SnapshotPiece.Make(SnapshotPieceKind.Begin, number++, Begin(snapshot));
        foreach (var file in snapshot.Files)
        {
            if (before.TryGetValue(file, out var crc))
            {
                sent[file] = crc;
                yield return Checksum(SnapshotPieceKind.PartKept, crc);
                continue;
            }
            foreach (var next in PiecesOf(snapshot, file))
                yield return next;
        }
    }

    /// <summary>The last piece: the round before it is the snapshot.</summary>
    public ReadOnlyMemory<byte> End() => SnapshotPiece.Make(SnapshotPieceKind.End, number++, []);

    long UnsentBytes(OutgoingSnapshot snapshot) =>
        snapshot.Files.Where(file => !sent.ContainsKey(file)).Sum(file => file.SizeBytes);

    IEnumerable<ReadOnlyMemory<byte>> PiecesOf(OutgoingSnapshot snapshot, CheckpointFile file)
    {
        var path = Path.Combine(snapshot.Folder, file.Name);
        using var handle = Disk.Try(path, "cannot be opened", () =>
            File.OpenHandle(path, options: FileOptions.SequentialScan)
        );
        var crc = Crc32C.Start;
        for (long at = 0; at < file.SizeBytes; )
        {
            var length = (int)Math.Min(PieceBytes - SnapshotPiece.HeaderBytes, file.SizeBytes - at);
            var content = piece.AsMemory(SnapshotPiece.HeaderBytes, length);
            snapshot.Verify(file.Name, () =>
            {
                if (RandomAccess.Read(handle, content.Span, at) != length)
                    throw new EndOfStreamException($"offset {at}: the file was truncated");
            });
            crc = Crc32C.Add(crc, content.Span);
            at += length;
            SentBytes += length;
            var filled = piece.AsMemory(0, SnapshotPiece.HeaderBytes + length);
            SnapshotPiece.Finish(filled.Span, SnapshotPieceKind.Data, number++);
            yield return filled;
        }
        // The receiver does not accept a file before its end piece.
        if (snapshot.Tables.TryGetValue(file.Name, out var table))
            snapshot.Verify(file.Name, () => StateFileChecks.Table(file.SizeBytes, Crc32C.Finish(crc), table));
        if (file.SizeBytes >= KeptBytesMin)
            sent[file] = Crc32C.Finish(crc);
        yield return Checksum(SnapshotPieceKind.PartEnd, Crc32C.Finish(crc));
    }

    byte[] Checksum(SnapshotPieceKind kind, uint crc)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, crc);
        return SnapshotPiece.Make(kind, number++, bytes);
    }

    static byte[] Begin(OutgoingSnapshot snapshot)
    {
        var parts = snapshot.Files.Select(file => ("part", $"0 {file.SizeBytes} {file.Name}"));
        return Encoding.UTF8.GetBytes(
            ChecksummedText.Join([.. SnapshotManifest.MetadataLines(snapshot.Metadata), .. parts])
        );
    }
}
