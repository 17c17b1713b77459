using System.Runtime.CompilerServices;
using Grpc.Core;
using Store.Client;
using Store.Protocol.Backup;

namespace Store.Backup.Members;

/// <summary>A snapshot that is being streamed from a member, consisting of a header followed by the content.</summary>
public sealed class SnapshotStream(CopyHeader header, AsyncServerStreamingCall<CopyResponse> call) : IDisposable
{
    public CopyHeader Header { get; } = header;

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync(
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        while (await MoveNextAsync(cancellationToken))
            yield return call.ResponseStream.Current.Blob.Memory;
    }

    public void Dispose() => call.Dispose();

    async Task<bool> MoveNextAsync(CancellationToken cancellationToken)
    {
        try
        {
            return await call.ResponseStream.MoveNext(cancellationToken);
        }
        catch (RpcException e)
        {
            throw BackupException.From(ClientException.From(e));
        }
    }
}
