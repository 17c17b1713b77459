using System.Diagnostics;
using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Store.Node.Replication;
using Store.Protocol.Etcdserverpb;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.State;
using Store.Storage;
using Store.Telemetry.Logging;

namespace Store.Api.Maintenance;

/// <summary>
/// The stream of etcd's Maintenance service: the whole state as a file in etcd's own format, from one moment, while
/// writes go on; then the SHA-256 of all that. What is held in memory is a page for each level of the
/// file's trees, or a file of up to 16 MiB (<see cref="BoltImage"/>).
/// </summary>
public sealed class SnapshotService(INode loop, MemberIdentity identity, FlowController flow, ILogger logger)
{
    public const int HashBytes = SHA256.HashSizeInBytes;
    const int BlobBytes = 32 * 1024;

    public async Task SnapshotAsync(SnapshotRequest request, RpcCall call)
    {
        var started = Stopwatch.GetTimestamp();
        using var turn = await call.AcquireAsync(flow.Work.Snapshots);
        using var view = flow.PinnedViews.Pin(loop, call.Http);
        call.Stream!.ThrowIfRevoked();
        var buckets = EtcdBackend.Of(view);
        // Reads everything once: not on the connection's turn.
        using var layout = await Task.Run(
            () => BoltImage.Measure(buckets, call.Aborted, flow.SnapshotBufferBytes),
            call.Aborted
        );
        var header = identity.Header(view.View.Revision, loop.Status);
        var (total, size) = (layout.SizeBytes, ByteSize.Of(layout.SizeBytes));
        SnapshotServiceLog.DatabaseSending(logger, total, size);
        await SendAsync(BoltImage.Write(buckets, layout), layout.SizeBytes, (blob, left) =>
            flow.SnapshotSendTimeout.SendAsync(call.Stream.WriteAsync(Response(header, blob, left), call.Aborted))
        );
        SnapshotServiceLog.ChecksumSending(logger, total, HashBytes);
        var took = Stopwatch.GetElapsedTime(started);
        MaintenanceMetrics.SnapshotSeconds.Record(took.TotalSeconds);
        SnapshotServiceLog.DatabaseSent(logger, total, size, GoDuration.Format(took));
    }

    /// <summary>The pieces in blobs of one size, then their hash.</summary>
    /// <param name="send">A blob, and how many bytes come after it.</param>
    public static async Task SendAsync(
        IEnumerable<ReadOnlyMemory<byte>> pieces,
        long sizeBytes,
        Func<ReadOnlyMemory<byte>, long, Task> send
    )
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var blob = new byte[BlobBytes];
        var (filled, left) = (0, sizeBytes);
        foreach (var piece in pieces)
        {
            for (var rest = piece; !rest.IsEmpty; )
            {
                var count = Math.Min(rest.Length, BlobBytes - filled);
                rest[..count].CopyTo(blob.AsMemory(filled));
                rest = rest[count..];
                filled += count;
                if (filled < BlobBytes)
                    continue;
                await SendBlobAsync();
            }
        }

        if (filled > 0)
            await SendBlobAsync();
        await send(hash.GetHashAndReset(), left);

        async Task SendBlobAsync()
        {
            hash.AppendData(blob.AsSpan(0, filled));
            left -= filled;
            await send(blob.AsMemory(0, filled), left);
            filled = 0;
        }
    }

    /// <summary>The blob is on its way when the write returns, and its memory may be used again.</summary>
    static SnapshotResponse Response(ResponseHeader header, ReadOnlyMemory<byte> blob, long left) =>
        new()
        {
            Header = header,
            Blob = UnsafeByteOperations.UnsafeWrap(blob),
            RemainingBytes = (ulong)left,
            Version = EtcdBackend.StorageVersion,
        };
}
