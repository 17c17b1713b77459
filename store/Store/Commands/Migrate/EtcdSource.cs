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

/// <summary>The client of the etcd that is migrated. After its first response, transient failures are retried without
/// limit, on one member after the other.</summary>
/// <param name="members">Members of one cluster.</param>
/// <param name="report">Receives a line when etcd becomes unreachable, and when it recovers.</param>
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

    /// <exception cref="MigrationException">It lacks what a move needs.</exception>
    public async Task RequireVersionAsync(CancellationToken cancellationToken)
    {
        var status = await CallAsync(
            (channel, call) => new MaintenanceClient(channel).StatusAsync(new(), call),
            cancellationToken
        );
        if (Version.TryParse(status.Version.Split('-')[0], out var version) && version < MinimumVersion)
            throw new MigrationException(
                $"etcd is of version {status.Version}; update it to {MinimumVersion} or later first",
                MigrationFailure.TooOld
            );
    }

    /// <summary>What the first member that answers knows, which may not be the newest. Asks once.</summary>
    public async Task<long> RevisionAsync(CancellationToken cancellationToken)
    {
        for (var last = members.Count - 1; ; last--)
        {
            try
            {
                return (await members[current].ReachAsync(cancellationToken)).Revision;
            }
            catch (Exception e) when (e is BackupException or IOException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (last == 0)
                    throw MigrationException.Of(e.InnerException ?? e);
                current = (current + 1) % members.Count;
            }
        }
    }

    /// <summary>Returns null if the key does not exist.</summary>
    public async Task<ByteString?> ValueAsync(string key, CancellationToken cancellationToken)
    {
        var range = await RangeAsync(new() { Key = ByteString.CopyFromUtf8(key) }, cancellationToken);
        return range.Kvs is [var pair, ..] ? pair.Value : null;
    }

    /// <summary>Returns the revision of a linearizable read.</summary>
    public async Task<(ulong Cluster, long Revision)> NewestAsync(CancellationToken cancellationToken)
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

    /// <summary>Rises with every change of users and roles; null where etcd does not tell, as before 3.5.</summary>
    public async Task<ulong?> UsersRevisionAsync(CancellationToken cancellationToken) =>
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

    /// <summary>Every change from the revision on; ends when the connection does.</summary>
    public IAsyncEnumerable<WatchResponse> WatchAsync(long from, CancellationToken cancellationToken) =>
        WatchAsync(Everything, Everything, from, cancellationToken);

    async IAsyncEnumerable<WatchResponse> WatchAsync(
        ByteString key,
        ByteString end,
        long from,
        [EnumeratorCancellation] CancellationToken cancellationToken
    )
    {
        // A login that has run out is made anew by a question, not by a watch.
        await NewestAsync(cancellationToken);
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
                    // The connection is gone, and reading says so.
                }
                return call;
            },
            cancellationToken
        );
        while (await NextAsync(watch.ResponseStream, cancellationToken))
            yield return watch.ResponseStream.Current;
    }

    /// <summary>Up to where etcd has compacted; zero when it never has. No other answer tells without reading
    /// everything.</summary>
    public async Task<long> CompactedAsync(CancellationToken cancellationToken)
    {
        using var enough = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        enough.CancelAfter(CompactedTimeout);
        try
        {
            // A key that nobody has, from the very beginning: the only news is that this cannot be told any more.
            await foreach (var response in WatchAsync(Everything, ByteString.Empty, from: 1, enough.Token))
            {
                if (response.Canceled)
                    return response.CompactRevision;
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Nothing was given up yet.
        }
        return 0;
    }

    /// <summary>Zero when it is gone.</summary>
    public async Task<long> LeaseSecondsAsync(long lease, CancellationToken cancellationToken)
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

    /// <summary>Of everything. The revision is not named: where etcd was compacted just there, it would tell what the
    /// hash was before, and older versions would refuse.</summary>
    /// <param name="revision">The newest.</param>
    public async Task<HashKVResponse> HashAsync(long revision, CancellationToken cancellationToken)
    {
        while (true)
        {
            // After this the member that is asked has the revision. Another one may be asked next.
            await NewestAsync(cancellationToken);
            var response = await CallAsync(
                (channel, call) => new MaintenanceClient(channel).HashKVAsync(new(), call),
                cancellationToken
            );
            if (response.Header.Revision >= revision)
                return response;
        }
    }

    /// <summary>
    /// Under this alarm every member of etcd refuses every change ("etcdserver: corrupt cluster"), also the end of a
    /// lease, and goes on to answer reads, watches and HashKV. `etcdctl alarm disarm` ends it.
    /// </summary>
    public Task FreezeAsync(bool frozen, CancellationToken cancellationToken)
    {
        var action = frozen ? AlarmRequest.Types.AlarmAction.Activate : AlarmRequest.Types.AlarmAction.Deactivate;
        var request = new AlarmRequest { Action = action, Alarm = AlarmType.Corrupt };
        return CallAsync(
            (channel, call) => new MaintenanceClient(channel).AlarmAsync(request, call),
            cancellationToken
        );
    }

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
                throw MigrationException.Of(e);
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
                    .AskAsync(
                        (channel, headers) => call(channel, new(headers, cancellationToken: cancellationToken)),
                        cancellationToken
                    );
                if (isUnreachable)
                    report("etcd answers again");
                (hasResponded, isUnreachable) = (true, false);
                return response;
            }
            catch (Exception e) when (e is BackupException { InnerException: RpcException } or HttpIOException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var failure = e is BackupException ? e.InnerException! : e;
                if (!MigrationException.IsTransient(failure) || (!hasResponded && ++failed >= members.Count))
                    throw MigrationException.Of(failure);
                FailOver(failure);
            }
            await Task.Delay(RetryDelay, cancellationToken);
        }
    }

    /// <summary>The next member is asked from now on.</summary>
    void FailOver(Exception failure)
    {
        current = (current + 1) % members.Count;
        if (!isUnreachable && hasResponded)
            report($"etcd does not answer, and is asked again: {MigrationException.Describe(failure)}");
        isUnreachable = hasResponded;
    }

    public void Dispose()
    {
        foreach (var member in members)
            member.Dispose();
    }
}
