using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Operator.Core;
using Store.Protocol;
using Store.Protocol.Backup;
using Store.Protocol.Etcdserverpb;

namespace Operator.Controller;

/// <summary>Talks to members in etcd's protocol. One connection an address, kept; addresses that have not been asked
/// for a while are dropped.</summary>
/// <param name="dial">The way to each member.</param>
/// <param name="deadlines">False on virtual time: gRPC knows the machine's clock alone.</param>
sealed class MemberClient(TimeProvider time, MemberDialer dial, bool deadlines = true) : IDisposable
{
    static readonly TimeSpan Patience = TimeSpan.FromSeconds(2);
    static readonly TimeSpan ChangePatience = TimeSpan.FromSeconds(7);
    static readonly TimeSpan Unused = TimeSpan.FromMinutes(5);

    /// <summary>Of an answer: seven members have some KiB to say of themselves.</summary>
    const int AnswerBytesMost = 256 << 10;

    /// <summary>Of a member list, where each has a name and a few URLs.</summary>
    const int ListBytesMost = 32 << 10;

    const int WordsMost = 200;

    sealed record Connection(GrpcChannel Channel)
    {
        public long UsedAt;
    }

    readonly ConcurrentDictionary<MemberEndpoint, Connection> connections = new();
    readonly ConcurrentDictionary<ObjectKey, MemberTrust> trusts = new();

    /// <summary>The member's client port, in the mode that its pod runs. Null while the pod has no address, or the
    /// operator has no certificate.</summary>
    public MemberEndpoint? EndpointOf(ClusterView view, MemberName member) => EndpointOf(view, member, Ports.Client);

    /// <summary>The control port of the member's backup agent, which always uses mTLS.</summary>
    public MemberEndpoint? AgentOf(ClusterView view, MemberName member) => EndpointOf(view, member, Ports.AgentControl);

    MemberEndpoint? EndpointOf(ClusterView view, MemberName member, int port)
    {
        var pod = view.Pods.FirstOrDefault(pod => pod.Metadata.Name == member.Pod);
        if (pod?.Status?.PodIP is not { Length: > 0 } ip)
            return null;
        var plaintext = new MemberEndpoint(ip, port, member.Host(view.Namespace), Tls: null)
        {
            SetupPassword = MemberAuth.SetupPassword(view),
        };
        if (port == Ports.Client && !ClientModes.ServesTls(pod, TlsSide.Client))
            return plaintext;
        return TrustOf(view) is { } trust ? plaintext with { Tls = trust } : null;
    }

    /// <summary>The operator's certificate, and every authority that is or was in use: one that is being replaced signs
    /// what some members still show.</summary>
    MemberTrust? TrustOf(ClusterView view)
    {
        var secret = view.ShownByOperator;
        if (CertificateSecret.Leaf(secret) is not { KeyPem: { } key } shown)
            return null;
        var more =
            view.Spec.Issuer(TlsSide.Client).Provided is { } refs
            && view.Given.GetValueOrDefault(refs.Member.Name) is { } members
                ? OwnedSecret.Text(members, CertificateSecret.AuthorityEntry)
                : CertificateAuthority.Read(view.Secret(CertificateNames.Authority(view.Name, TlsSide.Client)))?.Bundle;
        var authorities = $"{OwnedSecret.Text(secret!, CertificateSecret.AuthorityEntry)}\n{more}";
        var made = MemberTrust.Fingerprint(shown.Pem, key, authorities);
        var cluster = new ObjectKey(view.Namespace, view.Name);
        if (trusts.TryGetValue(cluster, out var before) && before.IsMadeFrom(made))
            return before;
        var trust = MemberTrust.Of(shown.Pem, key, authorities);
        if (trust is not null)
            trusts[cluster] = trust;
        return trust;
    }

    /// <summary>What it says of itself, or what it says against whoever asks. Neither when it does not answer in time,
    /// or answers nonsense: for the planner that is all the same.</summary>
    /// <param name="token">Of a login; null without one.</param>
    public async Task<(MemberReport? Report, string? Refusal)> ReportAsync(
        MemberEndpoint address,
        string? token,
        CancellationToken cancellation
    )
    {
        try
        {
            var status = await new Maintenance.MaintenanceClient(Channel(address)).StatusAsync(
                new StatusRequest(),
                Options(Patience, token, cancellation)
            );
            return (
                new MemberReport(
                    status.Header.MemberId,
                    status.Header.ClusterId.ToString("x"),
                    status.Leader,
                    status.IsLearner,
                    status.Version,
                    Bounded(status.RaftIndex),
                    Bounded(status.RaftAppliedIndex),
                    Bounded(status.RaftTerm)
                )
                {
                    Alarms = [.. status.Alarms.Select(Read)],
                    Recovering = status.IsRecovering,
                    Rebuilding = status.IsRebuilding,
                    MemoryFull = status.IsMemoryFull,
                    Revision = Math.Max(0, status.Header.Revision),
                    LastLogTerm = Bounded(status.LastLogTerm),
                    LastLogIndex = Bounded(status.LastLogIndex),
                    LastWrite =
                        status.LastWriteMs > 0
                            ? DateTimeOffset.FromUnixTimeMilliseconds(status.LastWriteMs).UtcDateTime
                            : null,
                    DbBytes = Math.Max(0, status.DbSize),
                    DbInUseBytes = Math.Max(0, status.DbSizeInUse),
                    QuotaBytes = Math.Max(0, status.DbSizeQuota),
                },
                null
            );
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            return (null, failure is RpcException refused && IsRefusal(refused) ? Words(refused) : null);
        }
    }

    /// <summary>The member list; null when the member does not tell it.</summary>
    /// <param name="linearizable">Whether a quorum has to vouch for it; else it is what the member last heard.</param>
    public async Task<MemberList?> ListAsync(
        MemberEndpoint address,
        string? token,
        string cluster,
        bool linearizable,
        CancellationToken cancellation
    )
    {
        try
        {
            var list = await Cluster(address)
                .MemberListAsync(
                    new MemberListRequest { Linearizable = linearizable },
                    Options(Patience, token, cancellation)
                );
            // No cluster has as many: who says so is a tenant's own program, and each would cost a pass its time.
            if (list.Members.Count > MemberList.MaxMembers || list.CalculateSize() > ListBytesMost)
                return null;
            return new MemberList(
                list.Header.ClusterId.ToString("x"),
                [.. list.Members.Select(member => Read(cluster, member))]
            );
        }
        catch (Exception) when (!cancellation.IsCancellationRequested)
        {
            return null;
        }
    }

    /// <returns>Null, or what the store says against it.</returns>
    public Task<string?> AddLearnerAsync(
        MemberEndpoint address,
        string? token,
        string peerUrl,
        CancellationToken cancellation
    ) =>
        ChangeAsync(
            async () =>
                await Cluster(address)
                    .MemberAddAsync(
                        new MemberAddRequest { PeerURLs = { peerUrl }, IsLearner = true },
                        Options(ChangePatience, token, cancellation)
                    ),
            cancellation
        );

    /// <inheritdoc cref="AddLearnerAsync"/>
    public Task<string?> PromoteAsync(
        MemberEndpoint address,
        string? token,
        ulong id,
        CancellationToken cancellation
    ) =>
        ChangeAsync(
            async () =>
                await Cluster(address)
                    .MemberPromoteAsync(
                        new MemberPromoteRequest { ID = id },
                        Options(ChangePatience, token, cancellation)
                    ),
            cancellation
        );

    /// <inheritdoc cref="AddLearnerAsync"/>
    public Task<string?> RemoveAsync(MemberEndpoint address, string? token, ulong id, CancellationToken cancellation) =>
        ChangeAsync(
            async () =>
                await Cluster(address)
                    .MemberRemoveAsync(
                        new MemberRemoveRequest { ID = id },
                        Options(ChangePatience, token, cancellation)
                    ),
            cancellation
        );

    /// <summary>The leader itself must be asked.</summary>
    /// <inheritdoc cref="AddLearnerAsync"/>
    public Task<string?> MoveLeaderAsync(
        MemberEndpoint leaderAddress,
        string? token,
        ulong to,
        CancellationToken cancellation
    ) =>
        ChangeAsync(
            async () =>
                await new Maintenance.MaintenanceClient(Channel(leaderAddress)).MoveLeaderAsync(
                    new MoveLeaderRequest { TargetID = to },
                    Options(ChangePatience, token, cancellation)
                ),
            cancellation
        );

    /// <summary>For calls about users, with the options of a change.</summary>
    public (Auth.AuthClient Client, CallOptions Options) Users(
        MemberEndpoint address,
        string? token,
        CancellationToken cancellation
    ) => (new Auth.AuthClient(Channel(address)), Options(ChangePatience, token, cancellation));

    /// <summary>For questions about users that cost a member no time.</summary>
    public (Auth.AuthClient Client, CallOptions Options) AskUsers(
        MemberEndpoint address,
        CancellationToken cancellation
    ) => (new Auth.AuthClient(Channel(address)), Options(Patience, null, cancellation));

    /// <summary>For what only our own store has.</summary>
    public (Backup.BackupClient Client, CallOptions Options) Backups(
        MemberEndpoint address,
        string token,
        CancellationToken cancellation
    ) => (new Backup.BackupClient(Channel(address)), Options(Patience, token, cancellation));

    /// <summary>The StoreCluster is gone, and with it goes what was made from its Secrets.</summary>
    public void Forget(ObjectKey cluster)
    {
        if (!trusts.TryRemove(cluster, out var trust))
            return;
        foreach (var endpoint in connections.Keys.Where(endpoint => trust.Equals(endpoint.Tls)))
        {
            if (connections.TryRemove(endpoint, out var unused))
                unused.Channel.Dispose();
        }
    }

    public void Dispose()
    {
        foreach (var connection in connections.Values)
            connection.Channel.Dispose();
    }

    /// <inheritdoc cref="AddLearnerAsync"/>
    internal static async Task<string?> ChangeAsync(Func<Task> call, CancellationToken cancellation)
    {
        try
        {
            await call();
            return null;
        }
        catch (Exception failure) when (!cancellation.IsCancellationRequested)
        {
            return failure is RpcException refused
                ? $"{refused.StatusCode}: {Words(refused)}"
                : $"the member's answer is of no use ({failure.GetType().Name})";
        }
    }

    /// <summary>For status. Only a short line that the member itself sent is quoted, not a local transport
    /// error.</summary>
    static string Words(RpcException failure) =>
        failure.Status is { DebugException: null, Detail: { Length: <= WordsMost } said } && !said.Any(char.IsControl)
            ? said
            : "the member's log says why";

    Cluster.ClusterClient Cluster(MemberEndpoint address) => new(Channel(address));

    CallInvoker Channel(MemberEndpoint address)
    {
        var connection = connections.GetOrAdd(address, Open);
        connection.UsedAt = time.GetTimestamp();
        foreach (var (other, idle) in connections)
        {
            if (time.GetElapsedTime(idle.UsedAt) > Unused && connections.TryRemove(other, out var unused))
                unused.Channel.Dispose();
        }

        return connection.Channel.Intercept(headers =>
            address.SetupPassword is { } password ? [.. headers, new(AuthSetup.PasswordHeader, password)] : headers
        );
    }

    Connection Open(MemberEndpoint endpoint) =>
        new(
            GrpcChannel.ForAddress(
                endpoint.Url,
                new GrpcChannelOptions
                {
                    HttpHandler = dial(endpoint, shown: null),
                    DisposeHttpClient = true,
                    MaxReceiveMessageSize = AnswerBytesMost,
                    // A pod that restarts is asked again at once, not after gRPC's two minutes of growing patience.
                    InitialReconnectBackoff = TimeSpan.FromMilliseconds(200),
                    MaxReconnectBackoff = TimeSpan.FromSeconds(1),
                }
            )
        )
        {
            UsedAt = time.GetTimestamp(),
        };

    CallOptions Options(TimeSpan patience, string? token, CancellationToken cancellation) =>
        new(
            token is null ? null : new Metadata { { "token", token } },
            deadlines ? DateTime.UtcNow + patience : null,
            cancellation
        );

    /// <summary>A status has signed numbers, and a larger one would be negative there.</summary>
    static ulong Bounded(ulong told) => Math.Min(told, long.MaxValue);

    /// <summary>Who asked is not known, or not any more, or may not; a status request can be refused for nothing
    /// else.</summary>
    static bool IsRefusal(RpcException failure) =>
        failure.StatusCode is StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.InvalidArgument;

    static Alarm Read(AlarmMember alarm) =>
        new(alarm.Alarm == AlarmType.Corrupt ? Reason.Corrupt : Reason.NoSpace, alarm.MemberID);

    static ListedMember Read(string cluster, Member member) =>
        new(
            member.PeerURLs.Select(url => MemberName.FromPeerUrl(cluster, url)).FirstOrDefault(name => name is not null)
                // etcdctl member update may have given it an address that names nobody.
                ?? MemberName.Parse(cluster, member.Name),
            member.ID,
            [.. member.PeerURLs],
            member.IsLearner,
            Started: member.Name.Length > 0
        );
}
