using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Store.Node.Memory;
using Store.State.Engine;

namespace Store.Node.Peers;

/// <summary>Reads frames from a peer connection.</summary>
static class PeerFrames
{
    /// <summary>
    /// The maximum size of a frame with log entries. Such a frame contains either a few megabytes of small entries or
    /// one large entry. The --max-request-bytes flag limits an entry to at most half of
    /// <see cref="FrameBuffer.MaxFrameBytes"/>.
    /// </summary>
    internal const int MaxEntriesFrameBytes = FrameBuffer.MaxFrameBytes / 2 + (1 << 20);

    /// <summary>
    /// The number of bytes that a connection processes on the replica thread or the socket event thread before it moves
    /// to the thread pool. Encrypting and sending this much takes about 0.2 ms.
    /// </summary>
    internal const int MaxInlineBytes = 256 << 10;

    /// <summary>
    /// Returns the maximum size of a valid frame of this type. Larger frames are rejected without waiting for their
    /// data.
    /// </summary>
    static int MaxBytesOf(FrameType type) =>
        type switch
        {
            FrameType.AppendEntries or FrameType.Propose => MaxEntriesFrameBytes,
            // The first chunk lists all files of the snapshot.
            FrameType.SnapshotChunk => 4 << 20,
            FrameType.Request or FrameType.Response => 1 << 20,
            _ => 4 << 10,
        };

    /// <summary>
    /// Reads frames until the remote side closes the connection. Each frame is passed to the <paramref name="handle"/>
    /// callback, which takes ownership of the frame's memory. The <paramref name="onDrained"/> callback runs whenever
    /// all frames received so far have been handled.
    /// </summary>
    /// <exception cref="InvalidDataException">A frame is corrupt.</exception>
    public static async Task ReadAsync(
        PipeReader input,
        Action<FrameType, ReadOnlyMemory<byte>> handle,
        Action? onDrained,
        CancellationToken cancellationToken
    )
    {
        using var partialFrame = PartialFrameLimiter.Shared.Register(input);
        var (left, inlineBytes) = (0L, 0L);
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken);
            var buffer = read.Buffer;
            inlineBytes += buffer.Length - left;
            if (inlineBytes > MaxInlineBytes || buffer.Length > MaxInlineBytes)
            {
                inlineBytes = 0;
                await Task.Yield();
            }
            var hasFrame = false;
            while (TryReadFrame(ref buffer, out var body))
            {
                hasFrame = true;
                handle((FrameType)body.Span[0], body[1..]);
            }
            left = buffer.Length;
            input.AdvanceTo(buffer.Start, buffer.End);
            onDrained?.Invoke();
            partialFrame.Update(left, isNewFrame: hasFrame);
            if (read.IsCompleted || read.IsCanceled)
                return;
        }
    }

    /// <summary>
    /// Reads frames one at a time, for a receiver that needs to wait between frames. Frames that have not been consumed
    /// apply backpressure to the sender.
    /// </summary>
    public static async IAsyncEnumerable<(FrameType Type, ReadOnlyMemory<byte> Payload)> EnumerateAsync(
        PipeReader input,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var partialFrame = PartialFrameLimiter.Shared.Register(input);
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken);
            var buffer = read.Buffer;
            var hasFrame = TryReadFrame(ref buffer, out var body);
            partialFrame.Update(buffer.Length, isNewFrame: hasFrame);
            if (hasFrame)
            {
                input.AdvanceTo(buffer.Start);
                yield return ((FrameType)body.Span[0], body[1..]);
                continue;
            }
            input.AdvanceTo(buffer.Start, buffer.End);
            if (read.IsCompleted || read.IsCanceled)
                yield break;
        }
    }

    static bool TryReadFrame(ref ReadOnlySequence<byte> buffer, out ReadOnlyMemory<byte> body)
    {
        body = default;
        // Wait for the header and the frame type, which is the first byte that the checksum covers.
        if (buffer.Length <= FrameBuffer.HeaderBytes)
            return false;
        Span<byte> header = stackalloc byte[FrameBuffer.HeaderBytes + 1];
        buffer.Slice(0, header.Length).CopyTo(header);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header);
        if (length < 1 || length > MaxBytesOf((FrameType)header[^1]))
            throw new InvalidDataException("invalid frame length");
        if (buffer.Length < FrameBuffer.HeaderBytes + length)
            return false;
        // Allocate only frames with log entries from slabs. The Raft log references such entries without copying them,
        // so any other frame in the same slab would stay in memory just as long.
        var hasEntries = (FrameType)header[^1] is FrameType.AppendEntries or FrameType.Propose;
        var payloadMemory = hasEntries ? EntryMemory.Allocate(length) : GC.AllocateUninitializedArray<byte>(length);
        buffer.Slice(FrameBuffer.HeaderBytes, length).CopyTo(payloadMemory.Span);
        body = payloadMemory;
        if (Crc32C.Compute(payloadMemory.Span) != BinaryPrimitives.ReadUInt32LittleEndian(header[4..]))
            throw new InvalidDataException("frame checksum mismatch");
        buffer = buffer.Slice(FrameBuffer.HeaderBytes + length);
        return true;
    }
}
