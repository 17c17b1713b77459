using Google.Protobuf;
using Grpc.Core;
using Store.Client;
using Store.Protocol.Etcdserverpb;
using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.Storage.Files;
using Store.Telemetry.Throttling;
using static Store.Protocol.Etcdserverpb.Maintenance;

namespace Store.Replication.Sources;

/// <summary>The calls to an etcd cluster that is being copied. They throw <see cref="ReplicationException"/>.</summary>
/// <param name="clients">Clients for the members of a single cluster.</param>
public sealed class EtcdClient(IReadOnlyList<MemberClient> clients) : IDisposable
{
    /// <summary>The lowest key. As the end of a range, it means that the range has no upper bound.</summary>
    public static readonly ByteString Zero = ByteString.CopyFrom(0);

    static readonly TimeSpan RequestTimeout = TimeSpan.FromSeconds(30);
    static readonly TimeSpan StatusTimeout = TimeSpan.FromSeconds(5);

    readonly SourceMembers members = new(clients);

    internal MemberClient Current => members.Current;

    /// <summary>Returns the status of the first member that responds. Its revision may be stale.</summary>
    public Task<StatusResponse> StatusAsync(CancellationToken cancellationToken) =>
        CallAsync(
            (channel, call) => new MaintenanceClient(channel).StatusAsync(new(), call),
            StatusTimeout,
            cancellationToken
        );

    /// <summary>Returns the cluster ID and the revision from a linearizable read.</summary>
    public async Task<ResponseHeader> HeaderAsync(CancellationToken cancellationToken) =>
        (await RangeAsync(new() { Key = Zero, CountOnly = true }, cancellationToken)).Header;

    public async Task<RangeResponse> RangeAsync(RangeRequest request, CancellationToken cancellationToken) =>
        await TryRangeAsync(request, cancellationToken)
        ?? throw ReplicationException.Outdated($"etcd compacted revision {request.Revision} while it was being read");

    /// <summary>Writes a snapshot to a file, which is replaced if it exists.</summary>
    /// <param name="throttle">Limits the rate in bytes.</param>
    public Task SaveAsync(string path, TokenBucket throttle, CancellationToken cancellationToken) =>
        members.CallAsync(
            async (channel, options) =>
            {
                using var call = new MaintenanceClient(channel).Snapshot(new(), options);
                await using var file = OnDisk(path, () => PrivateFile.Create(path, bufferSize: 0));
                while (await call.ResponseStream.MoveNext(cancellationToken))
                {
                    var blob = call.ResponseStream.Current.Blob;
                    OnDisk(path, () => Append(file, blob));
                    await throttle.WaitAsync(blob.Length, cancellationToken);
                }
                return path;
            },
            timeout: null,
            expected: null,
            cancellationToken
        );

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
            await HeaderAsync(cancellationToken);
            var response = await CallAsync(
                (channel, call) => new MaintenanceClient(channel).HashKVAsync(new(), call),
                timeout: null,
                cancellationToken
            );
            if (response.Header.Revision >= revision)
                return response;
        }
    }

    /// <summary>
    /// Returns the request that activates or deactivates etcd's CORRUPT alarm. While the alarm is active, every etcd
    /// member rejects all changes, including lease expiry, with the error "etcdserver: corrupt cluster". Reads, watches
    /// and HashKV continue to work. <c>etcdctl alarm disarm</c> clears the alarm.
    /// </summary>
    /// <param name="owner">Recorded as the alarm's member ID. etcd keeps one alarm per ID.</param>
    public static AlarmRequest FreezeRequest(bool frozen, ulong owner = 0) =>
        new()
        {
            Action = frozen ? AlarmRequest.Types.AlarmAction.Activate : AlarmRequest.Types.AlarmAction.Deactivate,
            Alarm = AlarmType.Corrupt,
            MemberID = owner,
        };

    public void Dispose() => members.Dispose();

    /// <summary>Returns <c>null</c> if the requested revision has been compacted.</summary>
    internal Task<RangeResponse?> TryRangeAsync(RangeRequest request, CancellationToken cancellationToken) =>
        members.CallAsync(
            (channel, call) => new KV.KVClient(channel).RangeAsync(request, call).ResponseAsync,
            RequestTimeout,
            StatusCode.OutOfRange,
            cancellationToken
        );

    /// <summary>Returns a value that changes with the users and roles, or <c>null</c> before etcd 3.5.</summary>
    internal async Task<(bool Enabled, ulong Revision)?> AuthVersionAsync(CancellationToken cancellationToken) =>
        await members.CallAsync(
            (channel, call) => new Auth.AuthClient(channel).AuthStatusAsync(new(), call).ResponseAsync,
            RequestTimeout,
            StatusCode.Unimplemented,
            cancellationToken
        )
            is { } status
            ? (status.Enabled, status.AuthRevision)
            : null;

    internal Task<MemberListResponse> MembersAsync(CancellationToken cancellationToken) =>
        CallAsync(
            (channel, call) => new Cluster.ClusterClient(channel).MemberListAsync(new(), call),
            RequestTimeout,
            cancellationToken
        );

    internal Task<AuthUserListResponse> UsersAsync(CancellationToken cancellationToken) =>
        CallAsync(
            (channel, call) => new Auth.AuthClient(channel).UserListAsync(new(), call),
            RequestTimeout,
            cancellationToken
        );

    internal Task<LeaseTimeToLiveResponse> LeaseAsync(long id, CancellationToken cancellationToken) =>
        CallAsync(
            (channel, call) => new Lease.LeaseClient(channel).LeaseTimeToLiveAsync(new() { ID = id }, call),
            RequestTimeout,
            cancellationToken
        );

    /// <summary>
    /// Returns the IDs of all leases. A member lists them locally, so it is brought up to date first.
    /// </summary>
    /// <param name="revision">A revision that is recent enough, or <c>null</c> if the list must be current.</param>
    internal async Task<List<long>> LeasesAsync(long? revision, CancellationToken cancellationToken)
    {
        var response = await members.CallAsync(
            async (channel, call) =>
            {
                var kv = new KV.KVClient(channel);
                var read = new RangeRequest { Key = Zero, CountOnly = true };
                var local = new RangeRequest(read) { Serializable = true };
                if (revision is null || (await kv.RangeAsync(local, call)).Header.Revision < revision)
                    await kv.RangeAsync(read, call);
                return await new Lease.LeaseClient(channel).LeaseLeasesAsync(new(), call);
            },
            RequestTimeout,
            expected: null,
            cancellationToken
        );
        return [.. response!.Leases.Select(lease => lease.ID)];
    }

    internal Task<AlarmResponse> AlarmAsync(AlarmRequest request, CancellationToken cancellationToken) =>
        CallAsync(
            (channel, call) => new MaintenanceClient(channel).AlarmAsync(request, call),
            RequestTimeout,
            cancellationToken
        );

    async Task<T> CallAsync<T>(
        Func<ChannelBase, CallOptions, AsyncUnaryCall<T>> call,
        TimeSpan? timeout,
        CancellationToken cancellationToken
    )
        where T : class =>
        (
            await members.CallAsync(
                (channel, options) => call(channel, options).ResponseAsync,
                timeout,
                null,
                cancellationToken
            )
        )!;

    static Stream Append(Stream file, ByteString bytes)
    {
        file.Write(bytes.Span);
        return file;
    }

    /// <summary>Keeps a full disk from being mistaken for a lost connection, which is also an I/O error.</summary>
    static Stream OnDisk(string path, Func<Stream> operation)
    {
        try
        {
            return operation();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new ReplicationException(
                ProblemReason.Failed,
                $"cannot save etcd's snapshot as {path}: {e.Message}",
                e
            );
        }
    }
}
