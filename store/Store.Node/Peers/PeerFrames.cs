using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;
using Store.Node.Memory;
using Store.State;

namespace Store.Node.Peers;

/// <summary>Takes frames off a connection.</summary>
static class PeerFrames
{
    /// <summary>A message with entries has no more than some megabytes of them, or a single one: half a frame at most
    /// (--max-request-bytes).</summary>
    internal const int EntriesBytesMax = FrameBuffer.FrameBytesMax / 2 + (1 << 20);

    /// <summary>What a member has to say in such a frame. More is not waited for.</summary>
    static int BytesMax(FrameType type) =>
        type switch
        {
            FrameType.AppendEntries or FrameType.Propose => EntriesBytesMax,
            // The first piece names all files of the state.
            FrameType.SnapshotPiece => 4 << 20,
            FrameType.Request or FrameType.Response => 1 << 20,
            _ => 4 << 10,
        };

    /// <summary>
    /// Hands every frame to <paramref name="handle"/>, in memory that then belongs to it, and calls
    /// <paramref name="paused"/> whenever all that has arrived was handed out. Ends when the other side closes;
    /// throws <see cref="InvalidDataException"/> on damage.
    /// </summary>
    public static async Task ReadAsync(
        PipeReader input,
        Action<FrameType, ReadOnlyMemory<byte>> handle,
        Action? paused,
        CancellationToken cancellationToken
    )
    {
        using var unfinished = PartialFrameLimiter.All.Of(input);
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken);
            var buffer = read.Buffer;
            var took = false;
            while (TryTake(ref buffer, out var body))
            {
                took = true;
                handle((FrameType)body.Span[0], body[1..]);
            }
            var left = buffer.Length;
            input.AdvanceTo(buffer.Start, buffer.End);
            paused?.Invoke();
            unfinished.Hold(left, isNext: took);
            if (read.IsCompleted || read.IsCanceled)
                return;
        }
    }

    /// <summary>The same, one frame at a time, for a receiver that has to wait in between: what it does not take yet
    /// stays with the sender.</summary>
    public static async IAsyncEnumerable<(FrameType Type, ReadOnlyMemory<byte> Payload)> EnumerateAsync(
        PipeReader input,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        using var unfinished = PartialFrameLimiter.All.Of(input);
        while (true)
        {
            var read = await input.ReadAsync(cancellationToken);
            var buffer = read.Buffer;
            var took = TryTake(ref buffer, out var body);
            unfinished.Hold(buffer.Length, isNext: took);
            if (took)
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

    static bool TryTake(ref ReadOnlySequence<byte> buffer, out ReadOnlyMemory<byte> body)
    {
        body = default;
        // The type comes first of what the checksum is for.
        if (buffer.Length <= FrameBuffer.HeaderBytes)
            return false;
        Span<byte> header = stackalloc byte[FrameBuffer.HeaderBytes + 1];
        buffer.Slice(0, header.Length).CopyTo(header);
        var length = BinaryPrimitives.ReadInt32LittleEndian(header);
        if (length < 1 || length > BytesMax((FrameType)header[^1]))
            throw new InvalidDataException("frame of an impossible length");
        if (buffer.Length < FrameBuffer.HeaderBytes + length)
            return false;
        // Entries stay in the log as they came, and keep their whole slab alive: other frames must not fill it.
        var hasEntries = (FrameType)header[^1] is FrameType.AppendEntries or FrameType.Propose;
        var taken = hasEntries ? EntryMemory.Take(length) : GC.AllocateUninitializedArray<byte>(length);
        buffer.Slice(FrameBuffer.HeaderBytes, length).CopyTo(taken.Span);
        body = taken;
        if (Crc32C.Compute(taken.Span) != BinaryPrimitives.ReadUInt32LittleEndian(header[4..]))
            throw new InvalidDataException("frame with a wrong checksum");
        buffer = buffer.Slice(FrameBuffer.HeaderBytes + length);
        return true;
    }
}
