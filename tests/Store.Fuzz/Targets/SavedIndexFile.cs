using Store.Storage.Engine;

namespace Store.Fuzz;

/// <summary>
/// Fuzzes the file that contains the saved key index. This target does not recompute checksums after a mutation. The
/// store trusts a chunk that has a valid checksum, just as it trusts the RocksDB files in the same directory, and uses
/// the chunk without decoding it.
/// </summary>
sealed class SavedIndexFile : Parser
{
    public override IEnumerable<byte[]> Seeds()
    {
        var directory = Directory.CreateDirectory(Scratch.PathOf("saved")).FullName;
        ChunkFile.Write(directory, SampleState.Create(new MemoryEngine()).View.SerializeIndex());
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
            // The scrubber reports this as corruption, which is a valid outcome.
        }
    }
}
