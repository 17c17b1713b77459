using System.Collections.Immutable;
using Google.Protobuf;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Config;
using Store.Net.Certificates;
using Store.Net.Dialing;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol.Etcdserverpb;
using Store.Raft.Membership;
using Store.State;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary>
/// Tests pairs of members in which connections can be opened in only one direction. Blocking one member's peer port has
/// the same effect as blocking the other member's outbound connections.
/// </summary>
[Tier2]
public sealed class OneWayNetworkTests : IDisposable
{
    readonly TestCA ca = new("test-ca");
    readonly CertificateDirectory files = new();

    public OneWayNetworkTests()
    {
        files.Write("ca.crt", ca.Pem);
        files.Write("peer", ca.Sign("peer"));
    }

    TlsOptions MutualTls =>
        new()
        {
            FlagPrefix = "peer-",
            CertFile = files["peer.crt"],
            KeyFile = files["peer.key"],
            TrustedCAFile = files["ca.crt"],
            ClientCertAuth = true,
        };

    [Fact]
    public async Task A_member_with_an_unreachable_peer_port_serves_requests_and_reports_the_problem()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        cluster[0].Start();
        cluster[1].Start();
        await cluster[0].WaitUntilReadyAsync(Cancellation);
        cluster[2].Start($"--listen-peer-urls=http://127.0.0.1:{Ports.Allocate()}");
        await cluster[2].WaitUntilReadyAsync(Cancellation, TimeSpan.FromSeconds(40));
        await new KV.KVClient(cluster[2].Channel).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("k") },
            cancellationToken: Cancellation
        );

        using var http = new HttpClient();
        foreach (var (member, blocked) in new[] { (cluster[2], "inbound"), (cluster[0], "outbound") })
        {
            await Wait.UntilAsync(
                () => member.Log().Contains($"\"blocked\":\"{blocked}\"", StringComparison.Ordinal),
                description: $"{member.Name} reports the one-way connectivity"
            );
            Assert.Matches(
                $"storecluster_peer_one_way{{.*blocked=\"{blocked}\"}} 1",
                await http.GetStringAsync(member.ClientUrl + "/metrics", Cancellation)
            );
        }
    }

    [Theory]
    [Soak(Shard.Members)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_leader_that_cannot_be_dialed_accepts_writes_and_lease_renewals(bool useTls)
    {
        await using var cluster = await StartAsync(0, spare: 3, tls: useTls ? MutualTls : null);
        await StartPairAsync(cluster);
        await RequireServedBySecondAsync(cluster);
    }

    [Fact]
    [Soak(Shard.Members)]
    public async Task Members_keep_serving_when_a_firewall_starts_dropping_traffic_in_one_direction()
    {
        await using var cluster = await StartAsync(0, spare: 3);
        await using var proxy = new TcpProxy(new Uri(cluster.Url(2)).Port, new Uri(cluster.Url(1)).Port);
        await StartPairAsync(cluster);
        await RequireServedBySecondAsync(cluster);
        proxy.Drop();
        await UntilServedAsync(async () => await cluster[0].Loop.ReadIndexAsync(Cancellation));
        await RequireServedBySecondAsync(cluster);
    }

    [Theory]
    [Soak(Shard.Members)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_that_cannot_be_dialed_receives_a_snapshot(bool useTls)
    {
        await using var cluster = await StartAsync(1, spare: 2, tls: useTls ? MutualTls : null);
        for (var i = 0; i < 1_500; i += 250)
            await Task.WhenAll(Enumerable.Range(i, 250).Select(n => PutAsync(cluster[0], $"k{n}", "v")));
        await StoreNodeTests.TruncateLogAsync(cluster[0]);
        var learner = new Member
        {
            ID = 4711,
            IsLearner = true,
            PeerURLs = { cluster.Url(2) },
        };
        Assert.Equal(
            StoreError.None,
            (await StoreNodeTests.ChangeMembershipAsync(cluster[0], ConfigChangeKind.AddLearner, learner)).Error
        );
        await cluster.StartAsync(
            1,
            SecondMemberOptions(cluster) with
            {
                InitialClusterState = InitialClusterState.Existing,
            }
        );
        await Wait.UntilAsync(() => Count(cluster[1]) == 1_500, description: "the snapshot is installed");
    }

    [Fact]
    public async Task An_unsolicited_dial_back_connection_is_closed()
    {
        await using var cluster = await StartAsync(2);
        var (self, other) = (cluster[0].Identity, cluster[1].Identity.MemberId);
        var dialer = new PeerDialer(self.ClusterId, other, [], new(null, from: null, NullLogger.Instance));
        var closed = await Record.ExceptionAsync(async () =>
        {
            var result = await dialer.DialAsync(cluster.Url(0), self.MemberId, PeerChannel.Snapshot, Cancellation, 7);
            await using var stream = result.Stream!;
            Assert.Equal(0, await stream.ReadAsync(new byte[1], Cancellation));
        });
        Assert.True(closed is null or IOException, closed?.ToString());
    }

    [Fact]
    public void An_inbound_peer_certificate_must_pass_the_same_checks_as_on_an_outbound_connection()
    {
        using var certificate = ca.Sign("peer", null, "m1.example");
        var tls = CreateDialer(MutualTls);
        Assert.True(tls.Authenticates(certificate, "https://m1.example:2380"));
        Assert.False(tls.Authenticates(certificate, "https://m2.example:2380"));
        Assert.False(tls.Authenticates(certificate, "https://[2001:db8::1]:2380"));
        Assert.False(tls.Authenticates(null, "https://m1.example:2380"));
        Assert.True(tls.Authenticates(null, "http://m1.example:2380"));
        var anyHost = CreateDialer(MutualTls with { SkipClientSanVerification = true });
        Assert.True(anyHost.Authenticates(certificate, "https://m2.example:2380"));
        Assert.False(anyHost.Authenticates(null, "https://m2.example:2380"));

        static HttpDialer CreateDialer(TlsOptions options) =>
            new(
                CertificateStore.Open(options, TimeProvider.System, NullLogger.Instance),
                from: null,
                NullLogger.Instance
            );
    }

    /// <summary>
    /// Returns the options of the second member. That member advertises the third reserved port but listens on the
    /// second reserved port.
    /// </summary>
    static ServerOptions SecondMemberOptions(NodeCluster cluster) =>
        cluster.Options(1, []) with
        {
            InitialCluster = Members(cluster),
            InitialAdvertisePeerUrls = [cluster.Url(2)],
        };

    static ImmutableArray<InitialMember> Members(NodeCluster cluster) =>
        [new("m0", [cluster.Url(0)]), new("m1", [cluster.Url(2)])];

    static async Task StartPairAsync(NodeCluster cluster)
    {
        await cluster.StartAsync(0, cluster.Options(0, []) with { InitialCluster = Members(cluster) });
        await cluster.StartAsync(1, SecondMemberOptions(cluster));
    }

    /// <summary>
    /// Makes the second member the leader and verifies that the first member can forward a lease grant and a renewal to
    /// it.
    /// </summary>
    static async Task RequireServedBySecondAsync(NodeCluster cluster)
    {
        var (first, second) = (cluster[0].Loop, cluster[1].Identity.MemberId);
        await UntilServedAsync(async () =>
        {
            if (await cluster.LeaderAsync() != cluster[1])
                await first.TransferLeadershipAsync(second, Cancellation);
            var granted = await first.ProposeAsync(new() { LeaseGrant = new() { TTL = 600 } });
            if (granted.Result?.Response is not LeaseGrantResponse lease)
                return granted.Error;
            var renewal = await first.RenewLeaseAsync(new(lease.ID), Cancellation);
            return first.Status.Leader == second ? renewal.Error : StoreError.Timeout;
        });
    }

    static Task<StoreError> UntilServedAsync(Func<Task<StoreError>> attempt) =>
        Wait.ForAsync(attempt, error => error == StoreError.None, TimeSpan.FromMinutes(1));

    public void Dispose()
    {
        files.Dispose();
        ca.Dispose();
    }
}
