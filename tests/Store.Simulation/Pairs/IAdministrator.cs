using Store.Protocol.Replicated;

namespace Store.Simulation;

/// <summary>
/// Proposes the commands that the replication API would. It decides from the committed state, but its commands may be
/// committed late or never, so some of them find a different state.
/// </summary>
interface IAdministrator
{
    /// <summary>Whether exactly one cluster serves the replicated keys, and no work remains.</summary>
    bool IsSettled { get; }

    /// <summary>Returns the commands with which a cluster's log starts.</summary>
    IEnumerable<Command> SetupOf(World cluster);

    /// <summary>Takes one random action.</summary>
    void Act();

    /// <summary>Does only what the clusters are not expected to do automatically.</summary>
    void Recover();

    /// <summary>Keeps requesting a switchover, as long as the condition holds.</summary>
    void SwitchOverWhile(Func<bool> condition);
}
