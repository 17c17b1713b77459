using System.IO.Pipelines;

namespace Store.Net.Output;

/// <summary>
/// Writes to a socket's pipe, and holds back flushes while more data is about to follow, like TCP_CORK. SslStream
/// flushes every write, and each flush is a system call.
/// </summary>
sealed class CorkedWriter(PipeWriter socket) : SegmentedWriter(socket)
{
    /// <summary>The amount of data that is flushed even if more follows. Larger sends saved no CPU time.</summary>
    internal const int MaxHeldBytes = 64 << 10;

    /// <summary>Whether another write follows the next one without delay.</summary>
    public bool IsCorked { get; set; }

    public override ValueTask<FlushResult> FlushAsync(CancellationToken cancellationToken = default) =>
        IsCorked && UnflushedBytes < MaxHeldBytes ? default : base.FlushAsync(cancellationToken);
}
