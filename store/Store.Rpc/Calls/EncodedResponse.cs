using System.IO.Pipelines;
using Store.Rpc.FlowControl;

namespace Store.Rpc.Calls;

/// <summary>A response that encodes itself directly into the transport's buffer, without protobuf objects.</summary>
public abstract class EncodedResponse : IDisposable
{
    /// <summary>
    /// The response size above which the writer flushes and waits for the client to read. The writer never waits
    /// during a smaller response, because a waiting call keeps its permit. The HTTP/2 window update that would unblock
    /// the call may be queued behind the client's other requests (see <see cref="BackpressureReader"/>).
    /// </summary>
    public const int FlushBytes = 256 << 10;

    public abstract long SizeBytes { get; }

    public abstract ValueTask WriteAsync(PipeWriter writer, SendTimeout timeout);

    /// <summary>
    /// Releases the resources of the response. It is called once, after the response has been written or discarded.
    /// </summary>
    public abstract void Dispose();
}
