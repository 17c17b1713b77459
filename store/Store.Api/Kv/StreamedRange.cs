using System.IO.Pipelines;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State.Views;

namespace Store.Api.Kv;

/// <summary>
/// A range response of any size, whose rows are read while it is sent. It owns the pinned view and the page writer.
/// </summary>
sealed class StreamedRange(RangeEncoder encoder, PinnedView view, RangeRows range, RangePageWriter pages)
    : EncodedResponse
{
    public override long SizeBytes { get; } = encoder.EnvelopeBytes + range.KeyValueBytes;

    public override void Dispose()
    {
        view.Dispose();
        pages.Dispose();
    }

    public override async ValueTask WriteAsync(PipeWriter writer, SendTimeout timeout)
    {
        encoder.WriteHeader(writer);
        if (await pages.WriteAsync(range, writer, timeout))
            encoder.WriteTail(writer);
    }
}
