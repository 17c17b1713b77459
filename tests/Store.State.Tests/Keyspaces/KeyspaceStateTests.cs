using System.Collections.Immutable;
using Store.Protocol.Replicated;
using Store.Protocol.Replication;
using Store.Protocol.Tenants;
using Store.State.Keyspaces;
using Xunit;
using static Store.State.StoreError;

namespace Store.State.Tests;

public sealed class KeyspaceStateTests
{
    static readonly KeyspaceState Serving = new(None, None, None);

    [Theory]
    [InlineData(LinkStage.Monitoring, false, None, None)]
    [InlineData(LinkStage.Monitoring, true, ClusterFenced, ClusterFenced)]
    [InlineData(LinkStage.Following, false, NotPrimary, None)]
    [InlineData(LinkStage.Copying, false, StandbyCopying, StandbyCopying)]
    public void Only_a_primary_serves_writes_and_leases(
        LinkStage stage,
        bool isFenced,
        StoreError writes,
        StoreError localReads
    ) =>
        Assert.Equal(
            new KeyspaceState(writes, localReads, Leases: writes),
            KeyspaceState.OfCluster(Links(new() { Stage = stage }, isFenced))
        );

    [Fact]
    public void A_site_serves_nothing_while_its_epoch_has_no_rank()
    {
        var links = Links(new() { Stage = LinkStage.Monitoring }).Links;
        Assert.Equal(
            new KeyspaceState(ClusterWaiting, ClusterWaiting, ClusterWaiting),
            KeyspaceState.OfCluster(new ReplicationView(new() { Epochs = { new Epoch() } }, links))
        );
    }

    [Theory]
    [InlineData(TenantState.Active, None, None)]
    [InlineData(TenantState.Restoring, TenantUnavailable, None)]
    [InlineData(TenantState.Importing, TenantUnavailable, None)]
    [InlineData(TenantState.Deleting, TenantUnavailable, None)]
    [InlineData(TenantState.Receiving, TenantUnavailable, TenantUnavailable)]
    [InlineData(TenantState.Moved, TenantUnavailable, TenantUnavailable)]
    public void A_fenced_tenant_serves_no_keys_and_only_a_move_suspends_its_leases(
        TenantState state,
        StoreError keys,
        StoreError leases
    )
    {
        var tenants = DirectoryWith(state);

        Assert.Equal(
            new KeyspaceState(keys, keys, leases),
            KeyspaceState.Of(ReplicationView.Empty, tenants, tenant: 1)
        );
        Assert.Equal(Serving, KeyspaceState.Of(ReplicationView.Empty, tenants, tenant: 0));
    }

    [Fact]
    public void A_deleted_tenant_serves_no_keys_but_its_leases_expire() =>
        Assert.Equal(
            new KeyspaceState(TenantUnavailable, TenantUnavailable, None),
            KeyspaceState.Of(ReplicationView.Empty, TenantDirectory.Empty, tenant: 1)
        );

    [Fact]
    public void A_standby_does_not_serve_reads_of_a_tenant_that_its_primary_is_restoring() =>
        Assert.Equal(
            new KeyspaceState(NotPrimary, TenantUnavailable, NotPrimary),
            KeyspaceState.Of(Links(new() { Stage = LinkStage.Following }), DirectoryWith(TenantState.Restoring), 1)
        );

    static ReplicationView Links(Link link, bool isFenced = false) =>
        new(
            new ReplicationRecord
            {
                Epochs = { new Epoch { Rank = new() } },
                Fence = isFenced ? new FenceRequest() : null,
            },
            ImmutableSortedDictionary<uint, LinkState>.Empty.Add(0, LinkState.New(tenant: 0, link))
        );

    static TenantDirectory DirectoryWith(TenantState state) =>
        TenantDirectory.Empty.With(
            new Tenant(
                new()
                {
                    Id = 1,
                    Name = "shop",
                    Operation = new() { State = state },
                }
            )
        );
}
