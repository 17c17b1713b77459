using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Store.Net.Connections;
using Store.Protocol.Replication;
using Store.Replication.Access;
using Store.Rpc.Security;
using Store.State.Keyspaces;
using Xunit;

namespace Store.Server.Tests;

public sealed class SourceAccessTests
{
    static readonly CopySettings OpenShadow = new(IsShadow: true, HasCertificate: true, HasOpenListener: true);

    [Theory]
    [InlineData(CertificateRule.Unknown, true, true, ClientRestriction.Certificate)]
    [InlineData(CertificateRule.Unknown, false, true, ClientRestriction.None)]
    [InlineData(CertificateRule.Unneeded, true, true, ClientRestriction.None)]
    [InlineData(CertificateRule.Required, false, true, ClientRestriction.Certificate)]
    [InlineData(CertificateRule.Required, true, false, ClientRestriction.None)]
    public void A_shadow_is_restricted_before_it_has_reached_etcd(
        CertificateRule rule,
        bool hasCertificate,
        bool hasOpenListener,
        ClientRestriction expected
    )
    {
        var member = new CopySettings(IsShadow: true, hasCertificate, hasOpenListener);

        Assert.Equal(
            expected,
            new SourceAccess(rule, DeniedAfterMs: null).RestrictionOf(ReplicationView.Empty, member)
        );
    }

    [Fact]
    public void A_shadow_that_has_replaced_etcd_is_not_restricted_by_its_remaining_flags()
    {
        Epoch[] epochs = [new() { Cause = EpochCause.Shadow }, new() { Cause = EpochCause.Switchover }];
        var replaced = new ReplicationView(new() { Epochs = { epochs } }, ReplicationView.Empty.Links);

        var access = new SourceAccess(CertificateRule.Required, DeniedAfterMs: 1);

        Assert.Equal(ClientRestriction.None, access.RestrictionOf(replaced, OpenShadow));
    }

    [Fact]
    public void A_denial_outlasts_an_outage_and_ends_with_the_next_sync()
    {
        var member = OpenShadow with { HasOpenListener = false };
        var denied = SourceAccess.Unknown.After(Shadow(syncedMs: 5, ProblemReason.AccessDenied).Cluster);

        Assert.Equal(
            [ClientRestriction.LocalUser, ClientRestriction.LocalUser, ClientRestriction.None],
            new[]
            {
                Shadow(syncedMs: 5, ProblemReason.SourceUnreachable),
                Shadow(syncedMs: 5),
                Shadow(syncedMs: 6),
            }.Select(view => denied.RestrictionOf(view, member))
        );
    }

    [Fact]
    public void A_damaged_file_keeps_the_member_closed()
    {
        var directory = Directory.CreateTempSubdirectory("source-access-");
        try
        {
            var file = new SourceAccessFile(directory.FullName);
            file.Write(new(CertificateRule.Unneeded, DeniedAfterMs: 7));
            Assert.Equal(new(CertificateRule.Unneeded, DeniedAfterMs: 7), file.Read());

            File.WriteAllText(directory.GetFiles().Single().FullName, "{");

            Assert.Equal(CertificateRule.Required, file.Read().Certificate);
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    /// <summary>The container runtime forwards a port as root.</summary>
    [Theory]
    [InlineData(false, 0, true)]
    [InlineData(true, 0, false)]
    [InlineData(true, 1000, true)]
    [InlineData(true, 2000, true)]
    [InlineData(false, 3000, false)]
    public void Root_is_a_trusted_local_user_only_outside_a_pod(bool isInPod, uint user, bool isTrusted) =>
        Assert.Equal(isTrusted, new LocalUsers(["2000"], isInPod) { Self = 1000 }.Contains(user));

    /// <summary>The kernel lists a closed socket as root's.</summary>
    [Theory]
    [InlineData(AddressFamily.InterNetwork)]
    [InlineData(AddressFamily.InterNetworkV6)]
    public void A_connection_has_a_user_only_while_its_client_keeps_it_open(AddressFamily family)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port: 0);
        listener.Start();
        using var client = family == AddressFamily.InterNetwork ? new TcpClient(family) : new TcpClient();
        client.Connect((IPEndPoint)listener.LocalEndpoint);
        using var server = listener.AcceptSocket();
        var (from, to) = ((IPEndPoint)server.RemoteEndPoint!, (IPEndPoint)server.LocalEndPoint!);
        Assert.True(new LocalUsers([]).Contains(TcpTable.FindOwner(from, to)));

        client.Close();

        Assert.Null(TcpTable.FindOwner(from, to));
    }

    static ReplicationView Shadow(long syncedMs, ProblemReason? problem = null)
    {
        var progress = new LinkProgress
        {
            SyncedTimeMs = syncedMs,
            Problem = problem is { } reason ? new() { Reason = reason } : null,
        };
        var link = new LinkState(Tenant: 0, new() { Source = new() { IsEtcd = true } }, Sequence: 0, progress);
        return new(new(), ImmutableSortedDictionary<uint, LinkState>.Empty.Add(0, link));
    }
}
