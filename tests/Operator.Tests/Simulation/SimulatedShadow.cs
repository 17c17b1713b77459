using Store.Protocol.Replication;

namespace Operator.Tests;

/// <summary>Simulates the ReplicationService of a shadow. A copy and a switchover complete at once.</summary>
sealed class SimulatedShadow(SimulatedEtcd etcd)
{
    const int Unimplemented = 12;

    bool hasCopy;

    public bool HasReplacedEtcd { get; private set; }

    public ReplicationStatus Describe(StoreProcess process)
    {
        var isReachable = ReachableEtcd(process) is not null;
        hasCopy |= isReachable;
        var problem = new Problem { Reason = ProblemReason.SourceUnreachable, Message = "etcd does not respond" };
        return new ReplicationStatus
        {
            Header = new() { Revision = hasCopy ? 12 : 1 },
            Role = ClusterRole.Standby,
            Cluster = new()
            {
                Link = new()
                {
                    Source = new() { IsEtcd = true },
                    Stage = hasCopy ? LinkStage.Following : LinkStage.Copying,
                },
                Progress = new() { Problem = isReachable ? null : problem },
            },
        };
    }

    public ReplicationStatus Change(StoreProcess process, string method)
    {
        if (method != "Promote")
            throw new SimulatedRejection(Unimplemented, $"{method} is not simulated");
        if (ReachableEtcd(process) is { } url)
        {
            etcd.Frozen.Add(url);
            HasReplacedEtcd = true;
        }
        return Describe(process);
    }

    string? ReachableEtcd(StoreProcess process) =>
        process.Flags.GetValueOrDefault("shadow-of") is { } url && etcd.Running.Contains(url) ? url : null;
}
