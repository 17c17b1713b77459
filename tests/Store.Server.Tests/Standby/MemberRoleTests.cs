using Store.Protocol.Replication;
using Store.Rpc.Pipeline;
using Xunit;

namespace Store.Server.Tests;

public sealed class MemberRoleTests
{
    [Fact]
    public void A_new_site_accepts_no_write_before_its_link_exists()
    {
        var view = new Machine().View;
        string[] sites = ["a", "b"];
        var starting = new MemberRole(new Confirmation(nowMs: () => 0), sites.ToLookup(site => site));

        Assert.Equal(ClusterRole.Waiting, starting.In(view));
        Assert.False(starting.KeyspaceIn(view).ServesWrites);
        Assert.True(MemberRole.WithoutSites.KeyspaceIn(view).ServesWrites);
    }
}
