using Store.State.Engine;
using Store.Storage;
using Store.Storage.Snapshots;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the snapshot receiver. Each record contains the type and the content of one snapshot chunk. A valid checksum
/// is added to each chunk.
/// </summary>
sealed class SnapshotChunks : Parser
{
    public override IEnumerable<string> Tokens =>
        ["..", "/", "snapshot", "index", "18446744073709551615", "learner 1\n"];

    public override IEnumerable<byte[]> Seeds()
    {
        var header = Utf8($"format {SnapshotManifest.Format}\nindex 5\nterm 3\nvoter 1\nlearner 2\npart 0 4 1.sst\n");
        var checksum = BitConverter.GetBytes(Crc32C.Compute("data"u8));
        yield return Records.Join(
            [(byte)SnapshotChunkKind.Begin, .. header],
            [(byte)SnapshotChunkKind.Data, .. "data"u8],
            [(byte)SnapshotChunkKind.PartEnd, .. checksum],
            [(byte)SnapshotChunkKind.Begin, .. header],
            [(byte)SnapshotChunkKind.PartUnchanged, .. checksum],
            [(byte)SnapshotChunkKind.End]
        );
    }

    public override void Run(byte[] input)
    {
        var directory = Scratch.PathOf("received");
        using var receiver = new SnapshotReceiver(directory);
        try
        {
            foreach (var (number, record) in Records.Split(input).Where(record => record.Length > 0).Index())
                receiver.Receive(SnapshotChunk.Create((SnapshotChunkKind)record[0], (uint)number, record.AsSpan(1)));
            _ = SnapshotManifest.IsComplete(directory, new(5), new(3));
        }
        catch (StorageException)
        {
            // Rejecting the input is a valid outcome.
        }
    }
}
