using Grpc.Core;
using Store.Rpc.Wire;
using Xunit;

namespace Store.Server.Tests;

public class RequestKindTests
{
    /// <summary>etcd dashboards query these values of the "type" label.</summary>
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
    public void Request_durations_use_the_type_labels_of_etcd(string method, bool isReadOnly, string type)
    {
        MethodRows.Table.Find("/etcdserverpb." + method)!.Metrics!.Ended(TimeSpan.Zero, StatusCode.OK, isReadOnly);
        Assert.NotEqual(0, TrafficMetrics.RequestSeconds.WithLabels(("type", type), ("success", "true")).Count);
    }
}
