using System.Buffers;
using Store.Telemetry.Metrics;

namespace Store.Telemetry.Logging;

/// <summary>
/// Decouples callers from an output that may block, such as a full pipe or a file on a stalled disk. Lines are copied
/// into a size-limited queue, and a dedicated thread writes them. Lines that do not fit, or that the output rejects,
/// are dropped and counted. A notice marks the gap when the output recovers. This class is thread-safe.
/// </summary>
public sealed class QueuedOutput : LogOutput
{
    /// <summary>The maximum time that an exiting process waits for a blocked output.</summary>
    public static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The maximum size of one write. A log file can be rotated between two writes.</summary>
    const int ChunkBytes = 64 << 10;

    readonly LogOutput output;
    readonly int maxBytes;
    readonly Counter droppedTotal;
    readonly Func<long, ReadOnlyMemory<byte>> notice;
    readonly object gate = new();
    ArrayBufferWriter<byte> queued = new();
    ArrayBufferWriter<byte> writing = new();
    long dropped;
    bool isBusy;
    bool isClosed;

    /// <summary>Starts the writer thread.</summary>
    /// <param name="maxBytes">
    /// The size limit of the queue. Total memory use can reach twice this limit, because the batch that is being
    /// written is not counted.
    /// </param>
    /// <param name="notice">Formats the line that reports the number of dropped lines.</param>
    public QueuedOutput(LogOutput output, int maxBytes, Counter droppedTotal, Func<long, ReadOnlyMemory<byte>> notice)
    {
        this.output = output;
        this.maxBytes = maxBytes;
        this.droppedTotal = droppedTotal;
        this.notice = notice;
        new Thread(Run) { Name = "log output", IsBackground = true }.Start();
    }

    /// <summary>Queues a line. This method never blocks.</summary>
    /// <param name="line">One line, including its newline.</param>
    public override void Write(ReadOnlySpan<byte> line)
    {
        lock (gate)
        {
            if (isClosed || queued.WrittenCount + line.Length > maxBytes)
            {
                Drop(1);
                return;
            }
            QueueNotice();
            queued.Write(line);
            if (!isBusy)
                Monitor.PulseAll(gate);
            isBusy = true;
        }
    }

    /// <summary>Waits until the queue is empty, for at most <see cref="FlushTimeout"/>.</summary>
    public override void Flush()
    {
        var deadline = Environment.TickCount64 + (long)FlushTimeout.TotalMilliseconds;
        lock (gate)
        {
            while (isBusy && deadline - Environment.TickCount64 is > 0 and var left)
                Monitor.Wait(gate, (int)left);
        }
    }

    /// <summary>Flushes the queue and closes the output, unless the output is blocked.</summary>
    public override void Dispose()
    {
        lock (gate)
        {
            if (isClosed)
                return;
            isClosed = isBusy = true;
            Monitor.PulseAll(gate);
        }
        Flush();
    }

    void Drop(int lines)
    {
        dropped += lines;
        droppedTotal.Add(lines);
    }

    void QueueNotice()
    {
        if (dropped > 0)
            queued.Write(notice(dropped).Span);
        dropped = 0;
    }

    void Run()
    {
        while (TakeBatch())
        {
            var rejected = WriteBatch();
            lock (gate)
            {
                // Queue the notice about dropped lines only after a successful write. A failing output would also
                // reject the notice, which would cause an infinite loop.
                if (rejected > 0)
                    Drop(rejected);
                else
                    QueueNotice();
            }
        }
        Close();
    }

    /// <summary>Waits for lines. Returns false when the queue is closed and empty.</summary>
    bool TakeBatch()
    {
        lock (gate)
        {
            while (queued.WrittenCount == 0 && !isClosed)
            {
                isBusy = false;
                Monitor.PulseAll(gate);
                Monitor.Wait(gate);
            }
            (queued, writing) = (writing, queued);
            return writing.WrittenCount > 0;
        }
    }

    /// <summary>Writes the current batch and returns the number of lines that the output rejected.</summary>
    int WriteBatch()
    {
        var rejected = 0;
        for (var rest = writing.WrittenSpan; !rest.IsEmpty; )
        {
            var chunk = rest[..ChunkLength(rest)];
            rest = rest[chunk.Length..];
            if (!output.TryWrite(chunk))
                rejected += chunk.Count((byte)'\n');
        }
        writing.ResetWrittenCount();
        return rejected;
    }

    /// <summary>Returns the length of the next chunk, which consists of one or more complete lines.</summary>
    static int ChunkLength(ReadOnlySpan<byte> lines)
    {
        if (lines.Length <= ChunkBytes)
            return lines.Length;
        var end = lines[..ChunkBytes].LastIndexOf((byte)'\n');
        return 1 + (end >= 0 ? end : lines.IndexOf((byte)'\n'));
    }

    void Close()
    {
        try
        {
            output.Dispose();
        }
        catch (IOException)
        {
            // A file on a full disk cannot flush its buffer. Those lines have already been counted as dropped.
        }
        lock (gate)
        {
            isBusy = false;
            Monitor.PulseAll(gate);
        }
    }
}
