using System.IO.Pipelines;

namespace Store.Net.Output;

/// <summary>
/// Writes to a pipe in large segments instead of Kestrel's blocks of 4 KiB. Data starts in such a block, because
/// thousands of connections may be sending a small event at once. The pipe takes the segments from the shared array
/// pool.
/// </summary>
abstract class SegmentedWriter(PipeWriter pipe) : PipeWriter
{
    /// <summary>The most that SslStream encrypts in one call, which is two TLS records.</summary>
    const int SegmentBytes = 32 << 10;

    /// <summary>The free bytes in the buffer that was last returned.</summary>
    int room;

    public override bool CanGetUnflushedBytes => true;

    public override long UnflushedBytes => pipe.UnflushedBytes;

    public override Memory<byte> GetMemory(int sizeHint = 0)
    {
        var hasOutgrownBuffer = room < Math.Max(1, sizeHint) && UnflushedBytes > 0;
        var memory = pipe.GetMemory(hasOutgrownBuffer ? Math.Max(sizeHint, SegmentBytes) : sizeHint);
        room = memory.Length;
        return memory;
    }

    public override Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public override void Advance(int bytes)
    {
        pipe.Advance(bytes);
        room -= bytes;
    }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        pipe.FlushAsync(cancellationToken);

    public override void CancelPendingFlush() => pipe.CancelPendingFlush();

    public override void Complete(Exception? exception = null) => pipe.Complete(exception);
}
