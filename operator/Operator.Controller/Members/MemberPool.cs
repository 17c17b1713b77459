using System.Collections.Concurrent;
using Grpc.Core;
using Grpc.Core.Interceptors;
using k8s.Models;
using Operator.Api;
using Operator.Api.Schema;
using Operator.Controller.KubernetesApi;
using Operator.Core.Auth;
using Operator.Core.Model;
using Operator.Core.Tls;
using Store.Client;
using Store.Protocol;
using Store.Protocol.Etcdserverpb;

namespace Operator.Controller.Members;

/// <summary>
/// Finds the endpoints of members and queries their status. It keeps one <see cref="MemberClient"/> per endpoint, and
/// closes those that have been idle for a while.
/// </summary>
/// <param name="dial">Creates the connection to a member.</param>
/// <param name="deadlines">
/// Whether calls have gRPC deadlines. Pass <c>false</c> when time is simulated, because gRPC uses the system clock.
/// </param>
sealed class MemberPool(TimeProvider time, MemberDialer dial, bool deadlines = true) : IDisposable
{
    static readonly TimeSpan IdleTimeout = TimeSpan.FromMinutes(5);

    /// <summary>The maximum size of a member list, in which each member has a name and a few URLs.</summary>
    const int MaxListBytes = 32 << 10;

    sealed record Connection(MemberClient Client)
    {
        public long UsedAt;
    }

    readonly ConcurrentDictionary<MemberEndpoint, Connection> connections = new();
    readonly ConcurrentDictionary<ObjectKey, MemberTrust> trusts = new();

    /// <summary>
    /// Returns the member's client endpoint, using the TLS mode of the running pod. Returns <c>null</c> if the pod has
    /// no address or the operator has no certificate.
    /// </summary>
    public MemberEndpoint? EndpointOf(ClusterView view, MemberName member) =>
        EndpointOf(view, member, view.Pods.FirstOrDefault(pod => pod.Metadata.Name == member.Pod), Ports.Client);

    /// <summary>Returns the control endpoint of the member's backup agent, which always uses mTLS.</summary>
    public MemberEndpoint? AgentEndpointOf(ClusterView view, MemberName member, V1Pod agent) =>
        EndpointOf(view, member, agent, Ports.AgentControl);

    /// <summary>
    /// Returns the endpoint of a voter that knows the current leader. Passwords and keys are sent to this member, so it
    /// must agree with the majority on whether authentication is enabled.
    /// </summary>
    public MemberEndpoint? TrustedVoterOf(ClusterView view) =>
        view
            .Reports.Where(report =>
                report.Value is { Leader: not 0, Learner: false } && view.Auth?.Agrees(report.Key) != false
            )
            .OrderByDescending(report => report.Value.Leader == report.Value.MemberId)
            .ThenBy(report => report.Key.Number)
            .Select(report => EndpointOf(view, report.Key))
            .FirstOrDefault(address => address is not null);

    MemberEndpoint? EndpointOf(ClusterView view, MemberName member, V1Pod? pod, int port)
    {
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

    /// <summary>
    /// Returns the operator's certificate and all current and previous CAs. During a CA rotation, some members still
    /// present certificates from the old CA.
    /// </summary>
    MemberTrust? TrustOf(ClusterView view)
    {
        if (CertificateSecret.Leaf(view.OperatorCertificate) is not { KeyPem: { } key } certificate)
            return null;
        var caBundle = view.OperatorTrust;
        var fingerprint = MemberTrust.Fingerprint(certificate.Pem, key, caBundle);
        var cluster = ObjectKey.Of(view.Cluster);
        if (trusts.TryGetValue(cluster, out var before) && before.HasFingerprint(fingerprint))
            return before;
        var trust = MemberTrust.FromPem(certificate.Pem, key, caBundle);
        if (trust is not null)
            trusts[cluster] = trust;
        return trust;
    }

    public MemberSession Session(MemberEndpoint address, string? token, CancellationToken cancellation) =>
        new(() => Channel(address, token), deadlines, cancellation);

    public UserClient Users(MemberEndpoint address, string? token, CancellationToken cancellation) =>
        new(Session(address, token, cancellation));

    /// <summary>
    /// Returns the member's status, or the reason why the member denied access. Both values are <c>null</c> after a
    /// timeout or an invalid response.
    /// </summary>
    public Task<(MemberReport? Report, string? Rejection)> ReportAsync(
        MemberEndpoint address,
        string? token,
        CancellationToken cancellation
    )
    {
        var member = Session(address, token, cancellation);
        return member.TryAsync<(MemberReport?, string?)>(
            async () => (Read(await member.Maintenance.StatusAsync(new StatusRequest(), member.ShortTimeout)), null),
            error => (null, IsDenied(error) ? error.Detail : null)
        );
    }

    /// <summary>Returns the member list, or <c>null</c> if the member does not return a plausible one.</summary>
    /// <param name="linearizable">Whether a quorum must confirm the list.</param>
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
            async () => Read(cluster, await member.Cluster.MemberListAsync(request, member.ShortTimeout)),
            _ => null
        );
    }

    /// <summary>Discards the credentials and connections of a StoreCluster that has been deleted.</summary>
    public void Forget(ObjectKey cluster)
    {
        if (!trusts.TryRemove(cluster, out var trust))
            return;
        foreach (var endpoint in connections.Keys.Where(endpoint => trust.Equals(endpoint.Tls)))
        {
            if (connections.TryRemove(endpoint, out var unused))
                unused.Client.Dispose();
        }
    }

    public void Dispose()
    {
        foreach (var connection in connections.Values)
            connection.Client.Dispose();
    }

    CallInvoker Channel(MemberEndpoint address, string? token)
    {
        var connection = connections.GetOrAdd(address, Open);
        connection.UsedAt = time.GetTimestamp();
        foreach (var (other, idle) in connections)
        {
            if (time.GetElapsedTime(idle.UsedAt) > IdleTimeout && connections.TryRemove(other, out var unused))
                unused.Client.Dispose();
        }

        return connection
            .Client.WithToken(token)
            .Intercept(headers =>
                address.SetupPassword is { } password ? [.. headers, new(AuthSetup.PasswordHeader, password)] : headers
            );
    }

    Connection Open(MemberEndpoint endpoint) =>
        new(new MemberClient(MemberConnection.OptionsFor(endpoint, shown: null), _ => dial(endpoint, shown: null)))
        {
            UsedAt = time.GetTimestamp(),
        };

    /// <summary>
    /// Clamps a value to the maximum signed 64-bit integer. The status uses signed integers, so a larger value would
    /// become negative.
    /// </summary>
    static ulong Bounded(ulong value) => Math.Min(value, long.MaxValue);

    /// <summary>
    /// Returns whether the error means that the token is missing, has expired, or lacks permission. A member rejects
    /// status requests only for these reasons.
    /// </summary>
    static bool IsDenied(MemberError error) =>
        error.Code is StatusCode.Unauthenticated or StatusCode.PermissionDenied or StatusCode.InvalidArgument;

    static MemberReport Read(StatusResponse status) =>
        new(
            status.Header.MemberId,
            status.Header.ClusterId.ToString("x"),
            status.Leader,
            status.IsLearner,
            Bounded(status.RaftIndex),
            Bounded(status.RaftAppliedIndex),
            Bounded(status.RaftTerm)
        )
        {
            Alarms = [.. status.Alarms.Select(Read)],
            Recovering = status.IsRecovering,
            Rebuilding = status.IsRebuilding,
            MemoryFull = status.IsMemoryFull,
            NeededMemory = status.NeededMemoryBudget,
            Revision = Math.Max(0, status.Header.Revision),
            LastLogTerm = Bounded(status.LastLogTerm),
            LastLogIndex = Bounded(status.LastLogIndex),
            LastWrite = status.LastWriteMs > 0 ? DateTime.UnixEpoch.AddMilliseconds(status.LastWriteMs) : null,
            DbBytes = Math.Max(0, status.DbSize),
            DbInUseBytes = Math.Max(0, status.DbSizeInUse),
            QuotaBytes = Math.Max(0, status.DbSizeQuota),
        };

    /// <summary>
    /// Converts a member list response. Returns <c>null</c> if the list is implausibly large, because every entry would
    /// slow down the reconcile.
    /// </summary>
    static MemberList? Read(string cluster, MemberListResponse list) =>
        list.Members.Count > Limits.MaxMembers || list.CalculateSize() > MaxListBytes
            ? null
            : new(list.Header.ClusterId.ToString("x"), [.. list.Members.Select(member => Read(cluster, member))]);

    static Alarm Read(AlarmMember alarm) =>
        new(alarm.Alarm == AlarmType.Corrupt ? Reason.Corrupt : Reason.NoSpace, alarm.MemberID);

    static ListedMember Read(string cluster, Member member) =>
        new(
            member.PeerURLs.Select(url => MemberName.FromPeerUrl(cluster, url)).FirstOrDefault(name => name is not null)
                // After etcdctl member update, the peer URL may no longer identify the member.
                ?? MemberName.Parse(cluster, member.Name),
            member.ID,
            [.. member.PeerURLs],
            member.IsLearner,
            Started: member.Name.Length > 0
        );
}
