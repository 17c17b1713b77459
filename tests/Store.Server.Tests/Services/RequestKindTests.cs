using Grpc.Core;
using Store.Rpc.Wire;
using Xunit;

namespace Store.Server.Tests;

public class RequestKindTests
{
    /// <summary>The values of the label "type" that dashboards for etcd ask for.</summary>
    [Theory]
    [InlineData("KV/Range", true, "Range")]
    [InlineData("KV/DeleteRange", false, "DeleteRange")]
    [InlineData("KV/Txn", false, "Txn")]
    [InlineData("KV/Txn", true, "ReadonlyTxn")]
    [InlineData("KV/Compact", false, "Compaction")]
    [InlineData("Lease/LeaseGrant", false, "LeaseGrant")]
    [InlineData("Maintenance/Alarm", false, "Alarm")]
    [InlineData("Auth/Authenticate", false, "Authenticate")]
    [InlineData("Auth/UserAdd", false, "AuthUserAdd")]
    public void Times_of_requests_stand_under_etcds_names(string method, bool onlyRead, string type)
    {
        MethodRows.Table.Find("/etcdserverpb." + method)!.Metrics!.Ended(TimeSpan.Zero, StatusCode.OK, onlyRead);
        Assert.NotEqual(0, TrafficMetrics.RequestSeconds.Of(("type", type), ("success", "true")).Count);
    }
}
