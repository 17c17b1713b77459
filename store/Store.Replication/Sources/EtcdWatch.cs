using Google.Protobuf;
using Grpc.Core;
using Store.Client;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Mvccpb;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.State.Links;
using Store.State.Mvcc;

namespace Store.Replication.Sources;

/// <summary>The changes that a watch has returned, and the leases that they refer to.</summary>
sealed record WatchedChanges(ByteString Changes, long Revision, IReadOnlySet<long> Leases);

/// <summary>
/// Reads etcd's changes from a watch of all keys. The watch stays open between reads, because etcd serves a new watch
/// from its history, which is slower and may have been compacted.
/// </summary>
sealed class EtcdWatch(EtcdClient etcd) : IDisposable
{
    /// <summary>
    /// The timeout for the next response. The member is known to have the changes, so silence indicates a failure.
    /// </summary>
    static readonly TimeSpan ResponseTimeout = TimeSpan.FromMinutes(2);

    AsyncDuplexStreamingCall<WatchRequest, WatchResponse>? call;
    MemberClient? member;
    long position;

    /// <summary>The last revision that was read. A new watch must repeat it, unless etcd has been restored.</summary>
    (long Revision, uint Checksum)? last;

    /// <summary>The reason why the last read returned <c>null</c>.</summary>
    public string Interruption { get; private set; } = "";

    /// <summary>
    /// Returns whole revisions until <paramref name="until"/> or the size limit is reached, or <c>null</c> if etcd no
    /// longer has them. A unary call must precede it, because a watch does not renew an expired auth token.
    /// </summary>
    public async Task<WatchedChanges?> ReadAsync(long after, long until, CancellationToken cancellationToken)
    {
        WatchedChanges? read = null;
        try
        {
            if (call is null || position != after || member != etcd.Current)
                await OpenAsync(after, cancellationToken);
            return read = await CollectAsync(until, cancellationToken);
        }
        catch (Exception e) when (SourceErrors.IsExpected(e))
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw SourceErrors.Explain(e, member!.Options);
        }
        finally
        {
            if (read is null)
                Dispose();
        }
    }

    /// <summary>Returns the checksum of a revision, or <c>null</c> if etcd no longer has its changes.</summary>
    public async Task<uint?> ChecksumAsync(long revision, CancellationToken cancellationToken)
    {
        last = null;
        if (await ReadAsync(revision - 1, revision, cancellationToken) is not { } read)
            return null;
        Dispose();
        var changes = ChangeCodec.Read(read.Changes).TakeWhile(change => change.Id.Main.Value == revision);
        last = (revision, ChangeCodec.ChecksumOf(changes));
        return last.Value.Checksum;
    }

    public void Dispose()
    {
        call?.Dispose();
        call = null;
    }

    async Task OpenAsync(long after, CancellationToken cancellationToken)
    {
        Dispose();
        member = etcd.Current;
        position = after;
        call = await member.InvokeAsync(
            (channel, headers) =>
                Task.FromResult(
                    new Watch.WatchClient(channel).Watch(headers, cancellationToken: CancellationToken.None)
                ),
            cancellationToken
        );
        // The watch starts one revision early. If the first revision of a watch is the compacted one, older etcd
        // versions omit its deletions instead of canceling the watch.
        var create = new WatchCreateRequest
        {
            Key = EtcdClient.Zero,
            RangeEnd = EtcdClient.Zero,
            StartRevision = after,
        };
        try
        {
            await call.RequestStream.WriteAsync(new() { CreateRequest = create }, cancellationToken);
        }
        catch (InvalidOperationException)
        {
            // The call has already ended. The next read reports why.
        }
    }

    async Task<WatchedChanges?> CollectAsync(long until, CancellationToken cancellationToken)
    {
        var changes = new ChangeCodec();
        var leases = new HashSet<long>();
        while (position < until && changes.Bytes < ChangeReader.DefaultPullBytes)
        {
            var response = await NextAsync(cancellationToken);
            if (response.Canceled && response.CompactRevision == 0)
                throw new ReplicationException(
                    ProblemReason.SourceUnreachable,
                    $"etcd canceled the watch: {response.CancelReason}"
                );
            if (response.Canceled)
                return Interrupt(
                    $"etcd compacted up to revision {response.CompactRevision} before those changes were replicated"
                );
            foreach (var revision in response.Events.GroupBy(change => change.Kv.ModRevision))
            {
                List<ReplicatedChange> rows = [.. revision.Select(ChangeOf)];
                if (revision.Key <= position)
                {
                    RequireUnchanged(revision.Key, rows);
                    continue;
                }
                if (revision.Key != ++position)
                    return Interrupt($"revision {position} is missing from etcd's watch stream");
                last = (position, ChangeCodec.ChecksumOf(rows));
                foreach (var row in rows)
                    changes.Add(row);
                leases.UnionWith(revision.Select(change => change.Kv.Lease).Where(lease => lease != 0));
            }
        }
        return new(changes.Take(), position, leases);
    }

    /// <summary>
    /// Ends the session, whose plan may no longer be valid. A compaction at the revision also changes its events.
    /// </summary>
    void RequireUnchanged(long revision, List<ReplicatedChange> rows)
    {
        if (last is not { } known || known.Revision != revision || known.Checksum == ChangeCodec.ChecksumOf(rows))
            return;
        last = null;
        throw ReplicationException.Outdated($"etcd's revision {revision} has changed since it was read");
    }

    static ReplicatedChange ChangeOf(Event change, int sub) =>
        new(
            new RowId(new Revision(change.Kv.ModRevision), sub),
            IsDelete: change.Type == Event.Types.EventType.Delete,
            change.Kv.ToByteArray()
        );

    async Task<WatchResponse> NextAsync(CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ResponseTimeout);
        return await call!.ResponseStream.MoveNext(timeout.Token)
            ? call.ResponseStream.Current
            : throw new ReplicationException(ProblemReason.SourceUnreachable, "etcd closed the watch");
    }

    WatchedChanges? Interrupt(string reason)
    {
        Interruption = reason;
        return null;
    }
}
