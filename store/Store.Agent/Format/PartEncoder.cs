using System.Buffers;
using ZstdSharp;

namespace Store.Agent.Format;

/// <summary>
/// Makes parts of a backup's content as it comes. Compressing a whole part in one go would keep a processor from the
/// member for a tenth of a second; so whoever gives the pieces says how fast it goes.
/// </summary>
sealed class PartEncoder(DataKey? key, string backup) : IDisposable
{
    /// <summary>Half as large as content of Kubernetes' kind at 300 MB/s; the next levels take twice the time for a few
    /// percent.</summary>
    const int Level = 3;

    const int OutputBytes = 64 << 10;

    readonly Compressor compressor = new(Level);
    readonly ArrayBufferWriter<byte> part = new();

    /// <summary>In the part at hand.</summary>
    public int PlainBytes { get; private set; }

    public bool IsFull => PlainBytes == PartCodec.PlainBytesMax;

    /// <returns>What did not fit any more.</returns>
    public ReadOnlyMemory<byte> Add(ReadOnlyMemory<byte> content)
    {
        var count = Math.Min(content.Length, PartCodec.PlainBytesMax - PlainBytes);
        Compress(content.Span[..count], isEnd: false);
        PlainBytes += count;
        return content[count..];
    }

    /// <summary>The next part begins.</summary>
    public byte[] Finish(int number)
    {
        Compress([], isEnd: true);
        var finished = part.WrittenSpan.ToArray();
        PartCodec.Seal(finished, PlainBytes, key, backup, number);
        part.ResetWrittenCount();
        PlainBytes = 0;
        return finished;
    }

    void Compress(ReadOnlySpan<byte> plain, bool isEnd)
    {
        if (part.WrittenCount == 0)
        {
            part.GetSpan(PartCodec.FrameAt(key));
            part.Advance(PartCodec.FrameAt(key));
        }
        for (var status = OperationStatus.DestinationTooSmall; status != OperationStatus.Done; )
        {
            status = compressor.WrapStream(plain, part.GetSpan(OutputBytes), out var consumed, out var written, isEnd);
            Raft.Invariant.Require(status != OperationStatus.InvalidData);
            part.Advance(written);
            plain = plain[consumed..];
        }
    }

    public void Dispose() => compressor.Dispose();
}
