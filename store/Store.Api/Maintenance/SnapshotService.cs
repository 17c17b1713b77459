using System.Diagnostics;
using System.Security.Cryptography;
using Google.Protobuf;
using Microsoft.Extensions.Logging;
using Store.Node.Loop;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Tenants;
using Store.Rpc.Calls;
using Store.Rpc.FlowControl;
using Store.Rpc.Wire;
using Store.State;
using Store.State.EtcdFormat;
using Store.State.Views;
using Store.Storage.Bolt;
using Store.Telemetry.Logging;

namespace Store.Api.Maintenance;

/// <summary>
/// Implements <c>Maintenance.Snapshot</c>. The service streams a consistent point-in-time copy of the state in etcd's
/// file format, followed by the SHA-256 hash of the file. Writes are not blocked. A file of up to 16 MiB is held in
/// memory in full. For a larger file, only one page per level of its B+ trees is held in memory (see
/// <see cref="BoltImage"/>).
/// </summary>
public sealed class SnapshotService(INode node, MemberIdentity identity, FlowController flow, ILogger logger)
{
    public const int HashBytes = SHA256.HashSizeInBytes;
    const int BlobBytes = 32 * 1024;

    public Task SnapshotAsync(SnapshotRequest request, RpcCall call) =>
        StreamAsync(call, view => EtcdBackend.Buckets(view));

    /// <summary>Implements <c>TenantService.Export</c>. A fenced tenant has no consistent state to export.</summary>
    public async Task ExportAsync(TenantExportRequest request, RpcCall call)
    {
        (await node.ReadIndexAsync(call)).ThrowIfFailed();
        await StreamAsync(call, view => view.View.Auth.Tenants.Find(request.Name) switch
            {
                null => throw StatusMapping.ToException(StoreError.TenantNotFound),
                { IsFenced: true } => throw StatusMapping.ToException(StoreError.TenantBusy),
                var tenant => TenantBackend.Buckets(view, tenant),
            });
    }

    async Task StreamAsync(RpcCall call, Func<PinnedView, IReadOnlyList<BackendBucket>> bucketsOf)
    {
        var started = Stopwatch.GetTimestamp();
        using var permit = await call.AcquireAsync(flow.Snapshots);
        using var view = await flow.PinnedViews.PinAsync(node, call.Http);
        call.Stream!.ThrowIfRevoked();
        var buckets = await Task.Run(() => bucketsOf(view), call.Aborted);
        // Computing the file layout reads the whole state, so run it on the thread pool instead of the connection's
        // thread.
        using var layout = await Task.Run(
            () => BoltImage.Measure(buckets, call.Aborted, flow.SnapshotBufferBytes),
            call.Aborted
        );
        var header = identity.Header(view.View.Revision, node.Status);
        var total = layout.SizeBytes;
        var size = ByteSize.Format(layout.SizeBytes);
        SnapshotServiceLog.DatabaseSending(logger, total, size);
        await SendAsync(BoltImage.Write(buckets, layout), layout.SizeBytes, (blob, left) =>
            flow.SnapshotSendTimeout.SendAsync(call.Stream.WriteAsync(Response(header, blob, left), call.Aborted))
        );
        SnapshotServiceLog.ChecksumSending(logger, total, HashBytes);
        var took = Stopwatch.GetElapsedTime(started);
        MaintenanceMetrics.SnapshotSeconds.Record(took.TotalSeconds);
        SnapshotServiceLog.DatabaseSent(logger, total, size, GoDuration.Format(took));
    }

    /// <summary>Sends the data in fixed-size blobs, followed by its hash.</summary>
    /// <param name="send">
    /// Sends one blob. The second argument is the number of bytes that remain after the blob.
    /// </param>
    public static async Task SendAsync(
        IEnumerable<ReadOnlyMemory<byte>> chunks,
        long sizeBytes,
        Func<ReadOnlyMemory<byte>, long, Task> send
    )
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var blob = new byte[BlobBytes];
        var filled = 0;
        var left = sizeBytes;
        foreach (var chunk in chunks)
        {
            for (var rest = chunk; !rest.IsEmpty; )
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

    /// <summary>
    /// Creates a response without copying the blob. The blob has been serialized by the time the write returns, so its
    /// buffer can then be reused.
    /// </summary>
    static SnapshotResponse Response(ResponseHeader header, ReadOnlyMemory<byte> blob, long left) =>
        new()
        {
            Header = header,
            Blob = UnsafeByteOperations.UnsafeWrap(blob),
            RemainingBytes = (ulong)left,
            Version = EtcdBackend.StorageVersion,
        };
}
