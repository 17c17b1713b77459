using Store.Telemetry.Metrics;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.Node.Replication;

/// <summary>
/// How long applying took, by operation, as etcd has it. etcd measures each request. Here a batch is one apply: its
/// time counts once for each operation that is in it.
/// </summary>
static class ApplyTimes
{
    static readonly Histogram?[] ByOperation = new Histogram?[64];

    /// <param name="operations">See <see cref="State.AppliedEntries"/>.</param>
    public static void Record(ulong operations, double seconds)
    {
        for (; operations != 0; operations &= operations - 1)
        {
            var operation = System.Numerics.BitOperations.TrailingZeroCount(operations);
            (ByOperation[operation] ??= Of((Operation)operation)).Record(seconds);
        }
    }

    static Histogram Of(Operation operation) =>
        ReplicationMetrics.ApplySeconds.Of(("version", "v3"), ("op", NameOf(operation)), ("success", "true"));

    internal static string NameOf(Operation operation) =>
        operation switch
        {
            Operation.TokenGrant => "Authenticate",
            Operation.MemberAttributes => "ClusterMemberAttrSet",
            Operation.ClusterVersion => "ClusterVersionSet",
            Operation.Downgrade => "DowngradeInfoSet",
            >= Operation.UserAdd and <= Operation.RoleRevokePermission => "Auth" + operation,
            _ => operation.ToString(),
        };
}
