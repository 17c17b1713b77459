using Store.Telemetry.Metrics;
using Operation = Store.Protocol.Replicated.Command.OperationOneofCase;

namespace Store.Node.Loop;

/// <summary>
/// Records etcd's apply duration metric, labeled by operation. etcd measures each request individually. StoreCluster
/// applies a whole batch at once, so it records the duration of the batch once for each kind of operation in the batch.
/// </summary>
static class ApplyDurations
{
    static readonly Histogram?[] ByOperation = new Histogram?[64];

    /// <summary>Records the duration of one batch.</summary>
    /// <param name="operations">
    /// A bit mask of the operations in the batch. See <see cref="State.StateMachines.AppliedEntries"/>.
    /// </param>
    public static void Record(ulong operations, double seconds)
    {
        for (; operations != 0; operations &= operations - 1)
        {
            var operation = System.Numerics.BitOperations.TrailingZeroCount(operations);
            (ByOperation[operation] ??= HistogramFor((Operation)operation)).Record(seconds);
        }
    }

    static Histogram HistogramFor(Operation operation) =>
        LoopMetrics.ApplySeconds.WithLabels(("version", "v3"), ("op", NameOf(operation)), ("success", "true"));

    internal static string NameOf(Operation operation) =>
        operation switch
        {
            Operation.TokenGrant => "Authenticate",
            Operation.MemberAttributes => "ClusterMemberAttrSet",
            >= Operation.UserAdd and <= Operation.RoleRevokePermission => "Auth" + operation,
            _ => operation.ToString(),
        };
}
