using System.Buffers;
using System.IO.Pipelines;
using System.Runtime.CompilerServices;

namespace Store.Net.Connections;

/// <summary>A transport whose reads a subclass can delay, depending on how much has been read.</summary>
public abstract class CountingReader(IDuplexPipe transport) : PipeReader, IDuplexPipe
{
    readonly PipeReader inner = transport.Input;
    ReadOnlySequence<byte> current;

    public PipeReader Input => this;

    public PipeWriter Output => transport.Output;

    protected long ConsumedBytes { get; set; }

    [AsyncMethodBuilder(typeof(PoolingAsyncValueTaskMethodBuilder<>))]
    public override async ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default)
    {
        var result = await inner.ReadAsync(cancellationToken);
        current = result.Buffer;
        return result;
    }

    public override bool TryRead(out ReadResult result)
    {
        var hasRead = inner.TryRead(out result);
        current = result.Buffer;
        return hasRead;
    }

    public override void AdvanceTo(SequencePosition consumed) => AdvanceTo(consumed, consumed);

    public override void AdvanceTo(SequencePosition consumed, SequencePosition examined)
    {
        if (!current.IsEmpty)
            ConsumedBytes += current.Slice(0, consumed).Length;
        current = default;
        inner.AdvanceTo(consumed, examined);
    }

    public override void CancelPendingRead() => inner.CancelPendingRead();

    public override void Complete(Exception? exception = null) => inner.Complete(exception);
}
