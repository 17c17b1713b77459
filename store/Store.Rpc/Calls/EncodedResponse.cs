using System.IO.Pipelines;
using Store.Rpc.FlowControl;

namespace Store.Rpc.Calls;

/// <summary>A response that encodes itself directly into the transport's buffer, without protobuf objects.</summary>
public abstract class EncodedResponse : IDisposable
{
    /// <summary>The writer waits for the client after this many bytes. It never waits for a smaller response: the call
    /// would hold its permit meanwhile, and the client's window update may be queued behind its other requests
    /// (<see cref="BackpressureReader"/>).</summary>
    public const int FlushBytes = 256 << 10;

    public abstract long SizeBytes { get; }

    public abstract ValueTask WriteAsync(PipeWriter writer, SendTimeout timeout);

    /// <summary>Called once, after the response was written or discarded.</summary>
    public abstract void Dispose();
}
