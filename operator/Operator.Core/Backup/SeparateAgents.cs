using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>Records that the agents need their own pods, which stays true after the sidecars are gone.</summary>
public sealed record SeparateAgents() : Step.Journal("moving the backup agents to their own pods")
{
    public override StoreClusterStatus Record(StoreClusterStatus status, DateTime now) =>
        status with
        {
            Journal = JournalStatus.Modify(status.Journal, journal => journal with { AgentsSeparated = true }),
        };
}
