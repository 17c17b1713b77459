using Store.Protocol.Backup;
using Store.State.EtcdFormat;

namespace Store.Backup.Members;

/// <summary>A snapshot that is being streamed from a member. Disposing it lets the member release its view.</summary>
public sealed record SnapshotStream(CopyHeader Header, IAsyncEnumerable<BucketChunk> Content, IDisposable Call)
    : IDisposable
{
    public void Dispose() => Call.Dispose();
}
