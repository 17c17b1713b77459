using System.Buffers;
using System.IO.Pipelines;

namespace Store.Net.Output;

/// <summary>
/// Collects the output of a connection and passes it to the next layer in large writes. Kestrel flushes every response
/// separately and in blocks of 4 KiB, and each of those writes would become a TLS record.
/// </summary>
/// <remarks>
/// Flushed data is sent from the thread pool, so the responses that become ready in the meantime share its record and
/// its system call. No timer delays a response, and an idle connection holds no buffer.
/// </remarks>
sealed class BatchingWriter : SegmentedWriter
{
    /// <summary>The size of a TLS record. A flush waits while this many bytes are unsent.</summary>
    internal const int FullBatchBytes = 16 << 10;

    /// <summary>Creates a writer that sends until it is completed.</summary>
    /// <param name="next">The TLS layer, or <paramref name="socket"/> itself on a plaintext connection.</param>
    public BatchingWriter(PipeWriter next, CorkedWriter socket, MemoryPool<byte> pool)
        : this(new Pipe(OptionsFor(pool)), next, socket) { }

    BatchingWriter(Pipe pipe, PipeWriter next, CorkedWriter socket)
        : base(pipe.Writer) => Sent = SendAsync(pipe.Reader, next, socket);

    /// <summary>
    /// Completes when the writer is complete and the next layer has accepted all data, or when a write finds the
    /// connection closed. The task never fails.
    /// </summary>
    public Task Sent { get; }

    static PipeOptions OptionsFor(MemoryPool<byte> pool) =>
        new(
            pool,
            pauseWriterThreshold: FullBatchBytes,
            resumeWriterThreshold: FullBatchBytes / 2,
            useSynchronizationContext: false
        );

    static async Task SendAsync(PipeReader batches, PipeWriter next, CorkedWriter socket)
    {
        Exception? error = null;
        try
        {
            for (var isOpen = true; isOpen; )
            {
                var read = await batches.ReadAsync();
                var left = read.Buffer.Length;
                foreach (var segment in read.Buffer)
                {
                    left -= segment.Length;
                    socket.IsCorked = left > 0;
                    isOpen &= segment.IsEmpty || !(await next.WriteAsync(segment)).IsCompleted;
                }
                batches.AdvanceTo(read.Buffer.End);
                isOpen &= !read.IsCompleted;
            }
        }
        catch (Exception exception)
        {
            // The next flush throws the exception.
            error = exception;
        }
        await batches.CompleteAsync(error);
    }
}
