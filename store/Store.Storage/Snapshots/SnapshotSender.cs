using System.Buffers.Binary;
using System.Text;
using Store.State.Engine;
using Store.Storage.Engine;
using Store.Storage.Files;

namespace Store.Storage.Snapshots;

/// <summary>
/// Streams the state to one receiver in one or more rounds of chunks. Each round describes a complete checkpoint but
/// transfers only the files that the previous round did not include. Because SST files are immutable, a round carries
/// only the data that was written or compacted during the previous round. The sender needs to retain the Raft log only
/// from the checkpoint of the last round onward.
/// </summary>
/// <remarks>
/// Send each chunk as a separate message and pass it unchanged to <see cref="SnapshotStore.ReceiveAsync"/> on the
/// receiver. The memory of a chunk is reused for the next chunk.
/// </remarks>
/// <param name="lastRoundBytes">
/// The size threshold in bytes. A round that does not exceed this size is the last round.
/// </param>
public sealed class SnapshotSender(long lastRoundBytes)
{
    const int ChunkBytes = 64 << 10;

    /// <summary>
    /// The minimum size of a file that a later round can reuse. Smaller files are sent in every round, because RocksDB
    /// rewrites some of them under the same name and file timestamps are coarse.
    /// </summary>
    const long MinReusableFileBytes = 64 << 10;

    /// <summary>
    /// The maximum number of stalled rounds. A round is stalled if it is not at least 25% smaller than the smallest
    /// earlier round. Once the limit is reached, the next round is the last, regardless of its size. The limit allows
    /// for one or two large rounds caused by a RocksDB compaction.
    /// </summary>
    const int MaxStalledRounds = 3;

    readonly byte[] chunk = new byte[ChunkBytes];

    /// <summary>The files that the receiver already has, with their checksums.</summary>
    Dictionary<CheckpointFile, uint> sent = [];
    long smallestRound = long.MaxValue;
    int stalledRounds;
    uint number;

    /// <summary>The total number of file bytes sent in all rounds.</summary>
    public long SentBytes { get; private set; }

    public bool IsSmallRound(OutgoingSnapshot snapshot) => UnsentBytes(snapshot) <= lastRoundBytes;

    public bool IsLastRound(OutgoingSnapshot snapshot) => IsSmallRound(snapshot) || stalledRounds == MaxStalledRounds;

    /// <summary>Returns the chunks of one round in order. Enumeration blocks on disk I/O.</summary>
    /// <exception cref="StorageException">A file cannot be read, or differs from what was written.</exception>
    public IEnumerable<ReadOnlyMemory<byte>> Round(OutgoingSnapshot snapshot)
    {
        var bytes = UnsentBytes(snapshot);
        stalledRounds += bytes > smallestRound / 4 * 3 ? 1 : 0;
        smallestRound = Math.Min(smallestRound, bytes);
        var before = sent;
        sent = [];
        yield return SnapshotChunk.Create(SnapshotChunkKind.Begin, number++, Begin(snapshot));
        foreach (var file in snapshot.Files)
        {
            if (before.TryGetValue(file, out var crc))
            {
                sent[file] = crc;
                yield return Checksum(SnapshotChunkKind.PartUnchanged, crc);
                continue;
            }
            foreach (var next in ReadChunks(snapshot, file))
                yield return next;
        }
    }

    /// <summary>Returns the final chunk, which instructs the receiver to use the last round as the snapshot.</summary>
    public ReadOnlyMemory<byte> End() => SnapshotChunk.Create(SnapshotChunkKind.End, number++, []);

    long UnsentBytes(OutgoingSnapshot snapshot) =>
        snapshot.Files.Where(file => !sent.ContainsKey(file)).Sum(file => file.SizeBytes);

    IEnumerable<ReadOnlyMemory<byte>> ReadChunks(OutgoingSnapshot snapshot, CheckpointFile file)
    {
        var path = Path.Combine(snapshot.DirectoryPath, file.Name);
        using var handle = Disk.Try(path, "cannot be opened", () =>
            File.OpenHandle(path, options: FileOptions.SequentialScan)
        );
        var crc = Crc32C.Start;
        for (long at = 0; at < file.SizeBytes; )
        {
            var length = (int)Math.Min(ChunkBytes - SnapshotChunk.HeaderBytes, file.SizeBytes - at);
            var content = chunk.AsMemory(SnapshotChunk.HeaderBytes, length);
            snapshot.Verify(file.Name, () =>
            {
                if (RandomAccess.Read(handle, content.Span, at) != length)
                    throw new EndOfStreamException($"offset {at}: the file was truncated");
            });
            crc = Crc32C.Add(crc, content.Span);
            at += length;
            SentBytes += length;
            var filled = chunk.AsMemory(0, SnapshotChunk.HeaderBytes + length);
            SnapshotChunk.WriteHeader(filled.Span, SnapshotChunkKind.Data, number++);
            yield return filled;
        }
        // Verify the file before sending its end chunk, because the receiver accepts the file only after that chunk.
        if (snapshot.Tables.TryGetValue(file.Name, out var table))
            snapshot.Verify(file.Name, () => StateFileChecks.Table(file.SizeBytes, Crc32C.Finish(crc), table));
        if (file.SizeBytes >= MinReusableFileBytes)
            sent[file] = Crc32C.Finish(crc);
        yield return Checksum(SnapshotChunkKind.PartEnd, Crc32C.Finish(crc));
    }

    byte[] Checksum(SnapshotChunkKind kind, uint crc)
    {
        Span<byte> bytes = stackalloc byte[sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, crc);
        return SnapshotChunk.Create(kind, number++, bytes);
    }

    static byte[] Begin(OutgoingSnapshot snapshot)
    {
        var parts = snapshot.Files.Select(file => ("part", $"0 {file.SizeBytes} {file.Name}"));
        return Encoding.UTF8.GetBytes(
            ChecksummedText.Join([.. SnapshotManifest.MetadataLines(snapshot.Metadata), .. parts])
        );
    }
}
