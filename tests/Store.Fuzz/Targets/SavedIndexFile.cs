using Store.State.Tests;
using Store.Storage;

namespace Store.Fuzz;

/// <summary>
/// The file of the saved key index. Its checksums are not repaired: a piece with a valid checksum is trusted like the
/// RocksDB files beside it, and used as memory without decoding.
/// </summary>
sealed class SavedIndexFile : Parser
{
    public override IEnumerable<byte[]> Seeds()
    {
        var directory = Directory.CreateDirectory(Scratch.PathOf("saved")).FullName;
        ChunkFile.Write(directory, SampleState.Create(new MemoryEngine()).View.Index());
        var file = File.ReadAllBytes(Path.Combine(directory, ChunkFile.FileName));
        var firstPiece = file[..(ChunkFile.HeaderBytes + BitConverter.ToInt32(file))];
        return [file, [.. firstPiece, .. file]];
    }

    public override void Run(byte[] input)
    {
        var engine = new MemoryEngine(forgets: false);
        var expected = SampleState.Create(engine).View.HashKv(default);
        _ = Scratch.Write($"saved/{ChunkFile.FileName}", input);
        engine.Save(ChunkFile.Read(Scratch.PathOf("saved")).Select(piece => (ReadOnlyMemory<byte>)piece));
        Require(SampleState.Open(engine).View.HashKv(default) == expected, "a corrupt index is not used");
        try
        {
            StateFileChecks.SavedIndex(new MemoryStream(input));
        }
        catch (Exception exception) when (exception is InvalidDataException or EndOfStreamException)
        {
            // The scrubber reports it.
        }
    }
}
