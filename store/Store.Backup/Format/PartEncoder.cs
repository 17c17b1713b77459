using System.Buffers;
using System.IO.Compression;

namespace Store.Backup.Format;

/// <summary>
/// Encodes a backup of feature level 1 into parts, in small steps. Compressing a whole part at once would block a CPU
/// that the member needs for about 100 ms.
/// </summary>
sealed class PartEncoder(DataKey? key, string backup) : IDisposable
{
    /// <summary>The Zstandard compression level, with which a part has the frame header of version 0.1.0.</summary>
    const int Level = 3;

    const int OutputBytes = 64 << 10;

    readonly ZstandardEncoder compressor = new(Level);
    readonly ArrayBufferWriter<byte> part = new();

    /// <summary>The number of content bytes in the current part.</summary>
    public int PlainBytes { get; private set; }

    public bool IsFull => PlainBytes == PartCodec.MaxPlainBytes;

    /// <summary>Adds content to the current part.</summary>
    /// <returns>The remainder that did not fit.</returns>
    public ReadOnlyMemory<byte> Add(ReadOnlyMemory<byte> content)
    {
        var count = Math.Min(content.Length, PartCodec.MaxPlainBytes - PlainBytes);
        Compress(content.Span[..count], isEnd: false);
        PlainBytes += count;
        return content[count..];
    }

    /// <summary>Completes and returns the current part, and starts a new one.</summary>
    public byte[] Finish(int number)
    {
        Compress([], isEnd: true);
        var finished = part.WrittenSpan.ToArray();
        PartCodec.Seal(finished, PlainBytes, key, backup, number);
        compressor.Reset();
        part.ResetWrittenCount();
        PlainBytes = 0;
        return finished;
    }

    void Compress(ReadOnlySpan<byte> plain, bool isEnd)
    {
        if (part.WrittenCount == 0)
        {
            part.GetSpan(PartCodec.FrameOffset(key));
            part.Advance(PartCodec.FrameOffset(key));
        }
        for (var status = OperationStatus.DestinationTooSmall; status != OperationStatus.Done; )
        {
            status = compressor.Compress(plain, part.GetSpan(OutputBytes), out var consumed, out var written, isEnd);
            Raft.Invariant.Require(status != OperationStatus.InvalidData);
            part.Advance(written);
            plain = plain[consumed..];
        }
    }

    public void Dispose() => compressor.Dispose();
}
