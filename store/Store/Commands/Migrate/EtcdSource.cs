using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Agent;
using Store.Agent.Members;
using Store.Agent.Scratch;
using Store.Protocol.Etcdserverpb;
using static Store.Protocol.Etcdserverpb.Maintenance;

namespace Store.Commands.Migrate;

/// <summary>
/// Provides access to the source etcd cluster of a migration. After the first successful response, transient failures
/// are retried indefinitely, rotating through the members.
/// </summary>
/// <param name="members">Clients for the members of a single cluster.</param>
/// <param name="report">Receives a message when etcd becomes unreachable and when it recovers.</param>
sealed class EtcdSource(IReadOnlyList<MemberClient> members, Action<string> report) : IDisposable
{
    static readonly Version MinimumVersion = new(3, 4);
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(200);
    static readonly TimeSpan CompactedTimeout = TimeSpan.FromSeconds(1);
    static readonly ByteString Everything = ByteString.CopyFrom(0);

    bool hasResponded;
    bool isUnreachable;
    int failed;
    int current;

    /// <summary>Verifies that the etcd version supports migration.</summary>
    /// <exception cref="MigrationException">The etcd version is too old.</exception>
    public async Task RequireVersionAsync(CancellationToken cancellationToken)
    {
        var status = await CallAsync(
            (channel, call) => new MaintenanceClient(channel).StatusAsync(new(), call),
            cancellationToken
        );
        if (Version.TryParse(status.Version.Split('-')[0], out var version) && version < MinimumVersion)
            throw new MigrationException(
                $"etcd version {status.Version} is not supported; upgrade to {MinimumVersion} or later first",
                MigrationFailure.TooOld
            );
    }

    /// <summary>
    /// Returns the revision of the first member that responds, which may be stale. Each member is tried at most once.
    /// </summary>
    public async Task<long> RevisionAsync(CancellationToken cancellationToken)
    {
        for (var remaining = members.Count - 1; ; remaining--)
        {
            try
            {
                return (await members[current].ProbeAsync(cancellationToken)).Revision;
            }
            catch (Exception e) when (e is BackupException or IOException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (remaining == 0)
                    throw MigrationException.From(e.InnerException ?? e);
                current = (current + 1) % members.Count;
            }
        }
    }

    /// <summary>Returns the values of the keys that end with a suffix, whatever their prefix is.</summary>
    public async IAsyncEnumerable<ByteString> ValuesAsync(
        string suffix,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        const int PageKeys = 10_000;
        var (end, all) = (ByteString.CopyFromUtf8(suffix), ByteString.CopyFrom(0));
        for (var from = all; ; )
        {
            var page = await RangeAsync(
                new()
                {
                    Key = from,
                    RangeEnd = all,
                    KeysOnly = true,
                    Limit = PageKeys,
                },
                cancellationToken
            );
            foreach (var key in page.Kvs.Select(pair => pair.Key).Where(key => key.Span.EndsWith(end.Span)))
            foreach (var pair in (await RangeAsync(new() { Key = key }, cancellationToken)).Kvs)
                yield return pair.Value;
            if (!page.More)
                yield break;
            from = ByteString.CopyFrom([.. page.Kvs[^1].Key.Span, 0]);
        }
    }

    /// <summary>Returns the cluster ID and the current revision, using a linearizable read.</summary>
    public async Task<(ulong Cluster, long Revision)> GetCurrentRevisionAsync(CancellationToken cancellationToken)
    {
        var count = new RangeRequest
        {
            Key = Everything,
            RangeEnd = Everything,
            CountOnly = true,
        };
        var range = await RangeAsync(count, cancellationToken);
        return (range.Header.ClusterId, range.Header.Revision);
    }

    /// <summary>
    /// Returns the auth revision, which increases with every change to users or roles. Returns <c>null</c> if etcd does
    /// not report it, as in versions before 3.5.
    /// </summary>
    public async Task<ulong?> GetAuthRevisionAsync(CancellationToken cancellationToken) =>
        await RetryAsync<ulong?>(
            async (channel, options) =>
            {
                try
                {
                    var status = await new Auth.AuthClient(channel).AuthStatusAsync(new(), options);
                    return status.AuthRevision;
                }
                catch (RpcException e) when (e.StatusCode == StatusCode.Unimplemented)
                {
                    return null;
                }
            },
            cancellationToken
        );

    public async Task<bool> HasUsersAsync(CancellationToken cancellationToken)
    {
        var response = await CallAsync(
            (channel, call) => new Auth.AuthClient(channel).UserListAsync(new(), call),
            cancellationToken
        );
        return response.Users.Count > 0;
    }

    public Task SaveAsync(string path, CancellationToken cancellationToken) =>
        RetryAsync(
            async (channel, options) =>
            {
                await using var file = PrivateFile.Create(path, bufferSize: 1 << 20);
                using var call = new MaintenanceClient(channel).Snapshot(new(), options);
                while (await call.ResponseStream.MoveNext(cancellationToken))
                    await file.WriteAsync(call.ResponseStream.Current.Blob.Memory, cancellationToken);
                return true;
            },
            cancellationToken
        );

    /// <summary>
    /// Streams all changes starting at the given revision. The sequence ends when the connection is closed.
    /// </summary>
    public IAsyncEnumerable<WatchResponse> WatchAsync(long from, CancellationToken cancellationToken) =>
        WatchAsync(Everything, Everything, from, cancellationToken);

    async IAsyncEnumerable<WatchResponse> WatchAsync(
        ByteString key,
        ByteString end,
        long from,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        // Send a unary request first to renew an expired auth token, because a watch does not renew it.
        await GetCurrentRevisionAsync(cancellationToken);
        using var watch = await RetryAsync(
            async (channel, options) =>
            {
                var call = new Watch.WatchClient(channel).Watch(options);
                var create = new WatchCreateRequest
                {
                    Key = key,
                    RangeEnd = end,
                    StartRevision = from,
                };
                try
                {
                    await call.RequestStream.WriteAsync(new() { CreateRequest = create }, cancellationToken);
                }
                catch (Exception e) when (e is RpcException or IOException or InvalidOperationException)
                {
                    // The connection was lost. The next read reports the error.
                }
                return call;
            },
            cancellationToken
        );
        while (await NextAsync(watch.ResponseStream, cancellationToken))
            yield return watch.ResponseStream.Current;
    }

    /// <summary>
    /// Returns etcd's compaction revision, or zero if etcd has never compacted. A watch is the only way to obtain it
    /// without reading the entire keyspace.
    /// </summary>
    public async Task<long> GetCompactRevisionAsync(CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(CompactedTimeout);
        try
        {
            // Watch an unused key from revision 1. The only expected event is a cancellation with the compaction
            // revision.
            await foreach (var response in WatchAsync(Everything, ByteString.Empty, from: 1, timeout.Token))
            {
                if (response.Canceled)
                    return response.CompactRevision;
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // The watch was not canceled, so no revision has been compacted yet.
        }
        return 0;
    }

    /// <summary>Returns the granted TTL of a lease in seconds, or zero if the lease no longer exists.</summary>
    public async Task<long> GetLeaseTtlAsync(long lease, CancellationToken cancellationToken)
    {
        var response = await CallAsync(
            (channel, call) => new Lease.LeaseClient(channel).LeaseTimeToLiveAsync(new() { ID = lease }, call),
            cancellationToken
        );
        return response.GrantedTTL;
    }

    public async Task<IReadOnlyList<long>> LeasesAsync(CancellationToken cancellationToken)
    {
        var response = await CallAsync(
            (channel, call) => new Lease.LeaseClient(channel).LeaseLeasesAsync(new(), call),
            cancellationToken
        );
        return [.. response.Leases.Select(lease => lease.ID)];
    }

    /// <summary>
    /// Returns the hash of the entire keyspace. The HashKV request deliberately omits the revision. If etcd had been
    /// compacted at exactly the requested revision, it would return the hash from before the compaction, and older etcd
    /// versions would reject the request.
    /// </summary>
    /// <param name="revision">The latest revision, which the response must include.</param>
    public async Task<HashKVResponse> HashAsync(long revision, CancellationToken cancellationToken)
    {
        while (true)
        {
            // The linearizable read brings the current member up to date, but a failover may send the next request to
            // another member.
            await GetCurrentRevisionAsync(cancellationToken);
            var response = await CallAsync(
                (channel, call) => new MaintenanceClient(channel).HashKVAsync(new(), call),
                cancellationToken
            );
            if (response.Header.Revision >= revision)
                return response;
        }
    }

    /// <summary>
    /// Activates or deactivates etcd's CORRUPT alarm. While the alarm is active, every etcd member rejects all changes,
    /// including lease expiry, with the error "etcdserver: corrupt cluster". Reads, watches and HashKV continue to
    /// work. <c>etcdctl alarm disarm</c> clears the alarm.
    /// </summary>
    public Task FreezeAsync(bool frozen, CancellationToken cancellationToken) =>
        CallAsync(
            (channel, call) => new MaintenanceClient(channel).AlarmAsync(FreezeRequest(frozen), call),
            cancellationToken
        );

    public static AlarmRequest FreezeRequest(bool frozen) =>
        new()
        {
            Action = frozen ? AlarmRequest.Types.AlarmAction.Activate : AlarmRequest.Types.AlarmAction.Deactivate,
            Alarm = AlarmType.Corrupt,
        };

    Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken cancellationToken) =>
        CallAsync((channel, call) => new KV.KVClient(channel).RangeAsync(request, call), cancellationToken);

    Task<T> CallAsync<T>(Func<GrpcChannel, CallOptions, AsyncUnaryCall<T>> call, CancellationToken cancellationToken) =>
        RetryAsync((channel, options) => call(channel, options).ResponseAsync, cancellationToken);

    async Task<bool> NextAsync(IAsyncStreamReader<WatchResponse> stream, CancellationToken cancellationToken)
    {
        try
        {
            return await stream.MoveNext(cancellationToken);
        }
        catch (Exception e) when (e is RpcException or IOException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!MigrationException.IsTransient(e))
                throw MigrationException.From(e);
            FailOver(e);
            return false;
        }
    }

    async Task<T> RetryAsync<T>(Func<GrpcChannel, CallOptions, Task<T>> call, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var response = await members[current]
                    .InvokeAsync(
                        (channel, headers) => call(channel, new(headers, cancellationToken: cancellationToken)),
                        cancellationToken
                    );
                if (isUnreachable)
                    report("etcd is reachable again");
                (hasResponded, isUnreachable) = (true, false);
                return response;
            }
            catch (Exception e) when (e is BackupException { InnerException: RpcException } or HttpIOException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var failure = e is BackupException ? e.InnerException! : e;
                if (!MigrationException.IsTransient(failure) || (!hasResponded && ++failed >= members.Count))
                    throw MigrationException.From(failure);
                FailOver(failure);
            }
            await Task.Delay(RetryDelay, cancellationToken);
        }
    }

    /// <summary>Directs subsequent requests to the next member.</summary>
    void FailOver(Exception failure)
    {
        current = (current + 1) % members.Count;
        if (!isUnreachable && hasResponded)
            report($"etcd is unreachable, retrying: {MigrationException.Describe(failure)}");
        isUnreachable = hasResponded;
    }

    public void Dispose()
    {
        foreach (var member in members)
            member.Dispose();
    }
}
