using System.Buffers;
using Store.Telemetry.Metrics;

namespace Store.Telemetry.Logging;

/// <summary>
/// Decouples callers from an output that may block, such as a full pipe or a file on a frozen disk. Lines are copied
/// into a queue that is bounded in bytes, and a dedicated thread writes them. Lines that do not fit, or that the output
/// rejects, are dropped and counted; a notice marks the gap once the output works again. Thread-safe.
/// </summary>
public sealed class QueuedOutput : LogOutput
{
    /// <summary>How long a process that is exiting waits for a blocked output.</summary>
    public static readonly TimeSpan FlushTimeout = TimeSpan.FromSeconds(2);

    /// <summary>The size of one write. A file can be rotated between two writes.</summary>
    const int PieceBytes = 64 << 10;

    readonly LogOutput output;
    readonly int bytesMax;
    readonly Counter droppedTotal;
    readonly Func<long, ReadOnlyMemory<byte>> notice;
    readonly object gate = new();
    ArrayBufferWriter<byte> queued = new();
    ArrayBufferWriter<byte> writing = new();
    long dropped;
    bool isBusy;
    bool isClosed;

    /// <param name="bytesMax">The bound of the queue. The batch that is being written can be as large again.</param>
    /// <param name="notice">Formats the line that reports a number of dropped lines.</param>
    public QueuedOutput(LogOutput output, int bytesMax, Counter droppedTotal, Func<long, ReadOnlyMemory<byte>> notice)
    {
        (this.output, this.bytesMax, this.droppedTotal, this.notice) = (output, bytesMax, droppedTotal, notice);
        new Thread(Run) { Name = "log output", IsBackground = true }.Start();
    }

    /// <summary>Never blocks.</summary>
    /// <param name="line">One line, including its newline.</param>
    public override void Write(ReadOnlySpan<byte> line)
    {
        lock (gate)
        {
            if (isClosed || queued.WrittenCount + line.Length > bytesMax)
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

    /// <summary>Flushes the queue and closes the output, unless it is blocked.</summary>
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
                // A notice for an output that rejects writes would be rejected too, in an endless loop.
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

    /// <returns>The number of lines that the output rejected.</returns>
    int WriteBatch()
    {
        var rejected = 0;
        for (var rest = writing.WrittenSpan; !rest.IsEmpty; )
        {
            var piece = rest[..EndOfPiece(rest)];
            rest = rest[piece.Length..];
            if (!output.TryWrite(piece))
                rejected += piece.Count((byte)'\n');
        }
        writing.ResetWrittenCount();
        return rejected;
    }

    /// <summary>A piece consists of whole lines, at least one.</summary>
    static int EndOfPiece(ReadOnlySpan<byte> lines)
    {
        if (lines.Length <= PieceBytes)
            return lines.Length;
        var end = lines[..PieceBytes].LastIndexOf((byte)'\n');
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
            // A file on a full disk cannot write its buffer. Those lines are already counted as dropped.
        }
        lock (gate)
        {
            isBusy = false;
            Monitor.PulseAll(gate);
        }
    }
}
