using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Core.Interceptors;
using Grpc.Net.Client;
using Operator.Api;
using Operator.Api.Schema;
using Operator.Controller.KubernetesApi;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Tls;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;

namespace Operator.Controller.Members;

/// <summary>Talks to members in etcd's protocol. One connection an address, kept; addresses that have not been asked
/// for a while are dropped.</summary>
/// <param name="dial">The way to each member.</param>
/// <param name="deadlines">False on virtual time: gRPC knows the machine's clock alone.</param>
sealed class MemberClient(TimeProvider time, MemberDialer dial, bool deadlines = true) : IDisposable
{
    static readonly TimeSpan Unused = TimeSpan.FromMinutes(5);

    /// <summary>Of an answer: seven members have some KiB to say of themselves.</summary>
    const int MaxResponseBytes = 256 << 10;

    /// <summary>Of a member list, where each has a name and a few URLs.</summary>
    const int MaxListBytes = 32 << 10;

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
            && view.Tls.ExternalSecrets.GetValueOrDefault(refs.Member.Name) is { } members
                ? OwnedSecret.Text(members, CertificateSecret.AuthorityEntry)
                : CertificateAuthority.Read(view.Secret(SecretNames.CA(view.Name, TlsSide.Client)))?.Bundle;
        var authorities = $"{OwnedSecret.Text(secret!, CertificateSecret.AuthorityEntry)}\n{more}";
        var made = MemberTrust.Fingerprint(shown.Pem, key, authorities);
        var cluster = ObjectKey.Of(view.Cluster);
        if (trusts.TryGetValue(cluster, out var before) && before.IsMadeFrom(made))
            return before;
        var trust = MemberTrust.Of(shown.Pem, key, authorities);
        if (trust is not null)
            trusts[cluster] = trust;
        return trust;
    }

    public MemberSession Session(MemberEndpoint address, string? token, CancellationToken cancellation) =>
        new(() => Channel(address), token, deadlines, cancellation);

    public UserClient Users(MemberEndpoint address, string? token, CancellationToken cancellation) =>
        new(Session(address, token, cancellation));

    /// <summary>The member's status, or why it denies access. Neither after a timeout or an invalid response.</summary>
    public Task<(MemberReport? Report, string? Refusal)> ReportAsync(
        MemberEndpoint address,
        string? token,
        CancellationToken cancellation
    )
    {
        var member = Session(address, token, cancellation);
        return member.TryAsync<(MemberReport?, string?)>(
            async () => (Read(await member.Maintenance.StatusAsync(new StatusRequest(), member.Fast)), null),
            error => (null, IsDenied(error) ? error.Detail : null)
        );
    }

    /// <summary>The member list; null if the member does not return a plausible one.</summary>
    /// <param name="linearizable">Whether a quorum must confirm it.</param>
    public Task<MemberList?> ListAsync(
        MemberEndpoint address,
        string? token,
        string cluster,
        bool linearizable,
        CancellationToken cancellation
    )
    {
        var member = Session(address, token, cancellation);
        var request = new MemberListRequest { Linearizable = linearizable };
        return member.TryAsync(
            async () => Read(cluster, await member.Cluster.MemberListAsync(request, member.Fast)),
            _ => null
        );
    }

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
                    MaxReceiveMessageSize = MaxResponseBytes,
                    // A pod that restarts is asked again at once, not after gRPC's two minutes of growing patience.
                    InitialReconnectBackoff = TimeSpan.FromMilliseconds(200),
                    MaxReconnectBackoff = TimeSpan.FromSeconds(1),
                }
            )
        )
        {
            UsedAt = time.GetTimestamp(),
        };

    /// <summary>A status has signed numbers, and a larger one would be negative there.</summary>
    static ulong Bounded(ulong told) => Math.Min(told, long.MaxValue);

    /// <summary>Who asked is not known, or not any more, or may not; a status request can be refused for nothing
    /// else.</summary>
    static bool IsDenied(MemberError error) =>
        error.Code is StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.InvalidArgument;

    static MemberReport Read(StatusResponse status) =>
        new(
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
            LastWrite = status.LastWriteMs > 0 ? DateTime.UnixEpoch.AddMilliseconds(status.LastWriteMs) : null,
            DbBytes = Math.Max(0, status.DbSize),
            DbInUseBytes = Math.Max(0, status.DbSizeInUse),
            QuotaBytes = Math.Max(0, status.DbSizeQuota),
        };

    /// <summary>Null for a list that is larger than any real cluster's: each entry would slow the reconcile.</summary>
    static MemberList? Read(string cluster, MemberListResponse list) =>
        list.Members.Count > Limits.MaxMembers || list.CalculateSize() > MaxListBytes
            ? null
            : new(list.Header.ClusterId.ToString("x"), [.. list.Members.Select(member => Read(cluster, member))]);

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
