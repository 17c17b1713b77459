using System.Runtime.CompilerServices;
using Google.Protobuf;
using Grpc.Core;
using Grpc.Net.Client;
using Store.Agent;
using Store.Protocol.Etcdserverpb;

namespace Store;

/// <summary>What `store migrate` asks of the etcd that is moved. Once it has answered, it is asked again for as long as
/// it cannot be reached, one member after the other.</summary>
/// <param name="members">Of one cluster.</param>
/// <param name="tell">Told when it stops answering, and when it answers again.</param>
sealed class EtcdSource(IReadOnlyList<MemberClient> members, Action<string> tell) : IDisposable
{
    static readonly Version Oldest = new(3, 4);
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(200);
    static readonly TimeSpan CompactedPatience = TimeSpan.FromSeconds(1);
    static readonly ByteString Everything = ByteString.CopyFrom(0);

    bool hasAnswered;
    bool isSilent;
    int failed;
    int asked;

    /// <exception cref="MigrationException">It lacks what a move needs.</exception>
    public async Task RequireVersionAsync(CancellationToken cancellationToken)
    {
        var status = await AskAsync(
            (channel, headers) =>
                new Maintenance.MaintenanceClient(channel)
                    .StatusAsync(new(), headers, cancellationToken: cancellationToken)
                    .ResponseAsync,
            cancellationToken
        );
        if (Version.TryParse(status.Version.Split('-')[0], out var version) && version < Oldest)
            throw new MigrationException(
                $"etcd is of version {status.Version}; update it to {Oldest} or later first",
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
                return (await members[asked].StatusAsync(cancellationToken)).Revision;
            }
            catch (Exception e) when (e is BackupException or IOException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                if (last == 0)
                    throw MigrationException.Of(e.InnerException ?? e);
                asked = (asked + 1) % members.Count;
            }
        }
    }

    /// <summary>Null when there is none.</summary>
    public async Task<ByteString?> ValueAsync(string key, CancellationToken cancellationToken)
    {
        var range = await AskAsync(
            (channel, headers) =>
                new KV.KVClient(channel)
                    .RangeAsync(
                        new() { Key = ByteString.CopyFromUtf8(key) },
                        headers,
                        cancellationToken: cancellationToken
                    )
                    .ResponseAsync,
            cancellationToken
        );
        return range.Kvs is [var pair, ..] ? pair.Value : null;
    }

    /// <summary>After every write that was acknowledged before.</summary>
    public async Task<(ulong Cluster, long Revision)> NewestAsync(CancellationToken cancellationToken)
    {
        var range = await AskAsync(
            (channel, headers) =>
                new KV.KVClient(channel)
                    .RangeAsync(
                        new()
                        {
                            Key = Everything,
                            RangeEnd = Everything,
                            CountOnly = true,
                        },
                        headers,
                        cancellationToken: cancellationToken
                    )
                    .ResponseAsync,
            cancellationToken
        );
        return (range.Header.ClusterId, range.Header.Revision);
    }

    /// <summary>Rises with every change of users and roles; null where etcd does not tell, as before 3.5.</summary>
    public async Task<ulong?> UsersRevisionAsync(CancellationToken cancellationToken) =>
        await AskAsync<ulong?>(
            async (channel, headers) =>
            {
                try
                {
                    var status = await new Auth.AuthClient(channel).AuthStatusAsync(
                        new(),
                        headers,
                        cancellationToken: cancellationToken
                    );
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
        var answer = await AskAsync(
            (channel, headers) =>
                new Auth.AuthClient(channel)
                    .UserListAsync(new(), headers, cancellationToken: cancellationToken)
                    .ResponseAsync,
            cancellationToken
        );
        return answer.Users.Count > 0;
    }

    public Task SaveAsync(string path, CancellationToken cancellationToken) =>
        AskAsync(
            async (channel, headers) =>
            {
                await using var file = PrivateFile.Create(path, bufferSize: 1 << 20);
                using var call = new Maintenance.MaintenanceClient(channel).Snapshot(
                    new(),
                    headers,
                    cancellationToken: cancellationToken
                );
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
        using var watch = await AskAsync(
            async (channel, headers) =>
            {
                var call = new Watch.WatchClient(channel).Watch(headers, cancellationToken: cancellationToken);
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
        enough.CancelAfter(CompactedPatience);
        try
        {
            // A key that nobody has, from the very beginning: the only news is that this cannot be told any more.
            await foreach (var news in WatchAsync(Everything, ByteString.Empty, from: 1, enough.Token))
            {
                if (news.Canceled)
                    return news.CompactRevision;
            }
        }
        catch (OperationCanceledException) when (!cancellationToken.IsCancellationRequested)
        {
            // Nothing was given up yet.
        }
        return 0;
    }

    /// <summary>Zero when it is gone.</summary>
    public async Task<long> LeaseSecondsAsync(long lease, CancellationToken cancellationToken) =>
        (
            await AskAsync(
                (channel, headers) =>
                    new Lease.LeaseClient(channel)
                        .LeaseTimeToLiveAsync(new() { ID = lease }, headers, cancellationToken: cancellationToken)
                        .ResponseAsync,
                cancellationToken
            )
        ).GrantedTTL;

    public async Task<IReadOnlyList<long>> LeasesAsync(CancellationToken cancellationToken)
    {
        var answer = await AskAsync(
            (channel, headers) =>
                new Lease.LeaseClient(channel)
                    .LeaseLeasesAsync(new(), headers, cancellationToken: cancellationToken)
                    .ResponseAsync,
            cancellationToken
        );
        return [.. answer.Leases.Select(lease => lease.ID)];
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
            var answer = await AskAsync(
                (channel, headers) =>
                    new Maintenance.MaintenanceClient(channel)
                        .HashKVAsync(new(), headers, cancellationToken: cancellationToken)
                        .ResponseAsync,
                cancellationToken
            );
            if (answer.Header.Revision >= revision)
                return answer;
        }
    }

    /// <summary>
    /// Under this alarm every member of etcd refuses every change ("etcdserver: corrupt cluster"), also the end of a
    /// lease, and goes on to answer reads, watches and HashKV. `etcdctl alarm disarm` ends it.
    /// </summary>
    public Task FreezeAsync(bool frozen, CancellationToken cancellationToken) =>
        AskAsync(
            (channel, headers) =>
                new Maintenance.MaintenanceClient(channel)
                    .AlarmAsync(
                        new()
                        {
                            Action = frozen
                                ? AlarmRequest.Types.AlarmAction.Activate
                                : AlarmRequest.Types.AlarmAction.Deactivate,
                            Alarm = AlarmType.Corrupt,
                        },
                        headers,
                        cancellationToken: cancellationToken
                    )
                    .ResponseAsync,
            cancellationToken
        );

    async Task<bool> NextAsync(IAsyncStreamReader<WatchResponse> stream, CancellationToken cancellationToken)
    {
        try
        {
            return await stream.MoveNext(cancellationToken);
        }
        catch (Exception e) when (e is RpcException or IOException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            if (!MigrationException.IsPassing(e))
                throw MigrationException.Of(e);
            Silent(e);
            return false;
        }
    }

    async Task<T> AskAsync<T>(Func<GrpcChannel, Metadata, Task<T>> question, CancellationToken cancellationToken)
    {
        while (true)
        {
            try
            {
                var answer = await members[asked].AskAsync(question, cancellationToken);
                if (isSilent)
                    tell("etcd answers again");
                (hasAnswered, isSilent) = (true, false);
                return answer;
            }
            catch (Exception e) when (e is BackupException { InnerException: RpcException } or HttpIOException)
            {
                cancellationToken.ThrowIfCancellationRequested();
                var failure = e is BackupException ? e.InnerException! : e;
                if (!MigrationException.IsPassing(failure) || (!hasAnswered && ++failed >= members.Count))
                    throw MigrationException.Of(failure);
                Silent(failure);
            }
            await Task.Delay(Pause, cancellationToken);
        }
    }

    /// <summary>The next member is asked from now on.</summary>
    void Silent(Exception failure)
    {
        asked = (asked + 1) % members.Count;
        if (!isSilent && hasAnswered)
            tell($"etcd does not answer, and is asked again: {MigrationException.Words(failure)}");
        isSilent = hasAnswered;
    }

    public void Dispose()
    {
        foreach (var member in members)
            member.Dispose();
    }
}
