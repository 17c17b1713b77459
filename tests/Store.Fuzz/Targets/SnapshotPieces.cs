using Store.State;
using Store.Storage;

namespace Store.Fuzz;

/// <summary>Records: the pieces of a snapshot transfer as kind and content, which get valid checksums.</summary>
sealed class SnapshotPieces : Parser
{
    public override IEnumerable<string> Words =>
        ["..", "/", "snapshot", "index", "18446744073709551615", "learner 1\n"];

    public override IEnumerable<byte[]> Seeds()
    {
        var header = Utf8($"format {SnapshotManifest.Format}\nindex 5\nterm 3\nvoter 1\nlearner 2\npart 0 4 1.sst\n");
        var checksum = BitConverter.GetBytes(Crc32C.Compute("data"u8));
        yield return Records.Join(
            [(byte)SnapshotPieceKind.Begin, .. header],
            [(byte)SnapshotPieceKind.Data, .. "data"u8],
            [(byte)SnapshotPieceKind.PartEnd, .. checksum],
            [(byte)SnapshotPieceKind.Begin, .. header],
            [(byte)SnapshotPieceKind.PartKept, .. checksum],
            [(byte)SnapshotPieceKind.End]
        );
    }

    public override void Run(byte[] input)
    {
        var directory = Scratch.PathOf("received");
        using var receiver = new SnapshotReceiver(directory);
        try
        {
            foreach (var (number, record) in Records.Split(input).Where(record => record.Length > 0).Index())
                receiver.Take(SnapshotPiece.Make((SnapshotPieceKind)record[0], (uint)number, record.AsSpan(1)));
            _ = SnapshotManifest.IsComplete(directory, new(5), new(3));
        }
        catch (StorageException)
        {
            // Rejected.
        }
    }
}
