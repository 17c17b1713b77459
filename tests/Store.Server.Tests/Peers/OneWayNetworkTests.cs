using System.Collections.Immutable;
using Google.Protobuf;
using LocalCluster;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Config;
using Store.Net.Certificates;
using Store.Net.Dialing;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State;
using Xunit;
using static Store.Server.Tests.NodeCluster;

namespace Store.Server.Tests;

/// <summary>Pairs of members of which only one can dial the other. What is a blocked peer port for one of the two is a
/// block of outbound connections for the other.</summary>
public sealed class OneWayNetworkTests : IDisposable
{
    readonly TestAuthority authority = new("authority");
    readonly CertificateFolder files = new();

    public OneWayNetworkTests()
    {
        files.Write("ca.crt", authority.Pem);
        files.Write("peer", authority.Sign("peer"));
    }

    TlsOptions Mutual =>
        new()
        {
            FlagPrefix = "peer-",
            CertFile = files["peer.crt"],
            KeyFile = files["peer.key"],
            TrustedCaFile = files["ca.crt"],
            ClientCertAuth = true,
        };

    [Fact]
    public async Task A_member_whose_peer_port_is_unreachable_serves_and_reports_it()
    {
        await using var cluster = LoopbackCluster.Create(Product.Store, 3);
        cluster[0].Start();
        cluster[1].Start();
        await cluster[0].WaitUntilReadyAsync(Cancellation);
        cluster[2].Start($"--listen-peer-urls=http://127.0.0.1:{Ports.Take()}");
        await cluster[2].WaitUntilReadyAsync(Cancellation, TimeSpan.FromSeconds(40));
        await new KV.KVClient(cluster[2].Channel).PutAsync(
            new() { Key = ByteString.CopyFromUtf8("k") },
            cancellationToken: Cancellation
        );

        using var http = new HttpClient();
        foreach (var (member, blocked) in new[] { (cluster[2], "inbound"), (cluster[0], "outbound") })
        {
            await UntilAsync(
                () => member.Log().Contains($"\"blocked\":\"{blocked}\"", StringComparison.Ordinal),
                $"{member.Name} reports the asymmetry"
            );
            Assert.Matches(
                $"storecluster_peer_one_way{{.*blocked=\"{blocked}\"}} 1",
                await http.GetStringAsync(member.ClientUrl + "/metrics", Cancellation)
            );
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_leader_that_cannot_be_dialed_takes_writes_and_lease_renewals(bool secured)
    {
        await using var cluster = await StartAsync(0, spare: 3, tls: secured ? Mutual : null);
        await StartPairAsync(cluster);
        await RequireServedBySecondAsync(cluster);
    }

    [Fact]
    public async Task Members_go_on_when_a_firewall_starts_to_drop_one_direction()
    {
        await using var cluster = await StartAsync(0, spare: 3);
        await using var wire = new TcpProxy(new Uri(cluster.Url(2)).Port, new Uri(cluster.Url(1)).Port);
        await StartPairAsync(cluster);
        await RequireServedBySecondAsync(cluster);
        wire.Drop();
        await UntilServedAsync(async () => await cluster[0].Loop.ReadIndexAsync(Cancellation));
        await RequireServedBySecondAsync(cluster);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_member_that_cannot_be_dialed_receives_a_snapshot(bool secured)
    {
        await using var cluster = await StartAsync(1, spare: 2, tls: secured ? Mutual : null);
        for (var i = 0; i < 1_500; i += 250)
            await Task.WhenAll(Enumerable.Range(i, 250).Select(n => PutAsync(cluster[0], $"k{n}", "v")));
        await StoreNodeTests.CutLogAsync(cluster[0]);
        var learner = new Member
        {
            ID = 4711,
            IsLearner = true,
            PeerURLs = { cluster.Url(2) },
        };
        Assert.Equal(
            StoreError.None,
            (await StoreNodeTests.Change(cluster[0], ConfigChangeKind.AddLearner, learner)).Error
        );
        await cluster.StartAsync(1, Second(cluster) with { InitialClusterState = InitialClusterState.Existing });
        await UntilAsync(() => Count(cluster[1]) == 1_500, "the state has arrived");
    }

    [Fact]
    public async Task A_dial_back_that_was_not_requested_is_closed()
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
    public void A_caller_must_prove_what_dialing_it_would_have_verified()
    {
        using var certificate = authority.Sign("peer", null, "m1.example");
        var tls = Dialing(Mutual);
        Assert.True(tls.Authenticates(certificate, "https://m1.example:2380"));
        Assert.False(tls.Authenticates(certificate, "https://m2.example:2380"));
        Assert.False(tls.Authenticates(certificate, "https://[2001:db8::1]:2380"));
        Assert.False(tls.Authenticates(null, "https://m1.example:2380"));
        Assert.True(tls.Authenticates(null, "http://m1.example:2380"));
        var anyHost = Dialing(Mutual with { SkipClientSanVerification = true });
        Assert.True(anyHost.Authenticates(certificate, "https://m2.example:2380"));
        Assert.False(anyHost.Authenticates(null, "https://m2.example:2380"));

        static HttpDialer Dialing(TlsOptions options) =>
            new(
                CertificateStore.Open(options, TimeProvider.System, NullLogger.Instance),
                from: null,
                NullLogger.Instance
            );
    }

    /// <summary>The second member advertises the third port, and listens on the second.</summary>
    static ServerOptions Second(NodeCluster cluster) =>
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
        await cluster.StartAsync(1, Second(cluster));
    }

    /// <summary>The first member forwards a write and a renewal to the second, as its leader.</summary>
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

    static async Task UntilServedAsync(Func<Task<StoreError>> attempt)
    {
        var deadline = Environment.TickCount64 + 60_000;
        while (await attempt() is var error and not StoreError.None)
        {
            Assert.True(Environment.TickCount64 < deadline, $"still not served: {error}");
            await Task.Delay(50, Cancellation);
        }
    }

    public void Dispose()
    {
        files.Dispose();
        authority.Dispose();
    }
}
