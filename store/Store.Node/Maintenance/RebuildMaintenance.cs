using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Store.Node.Bootstrap;
using Store.Node.Replication;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Node.Maintenance;

/// <summary>The background work for <see cref="StartupRebuild"/>: keeps <see cref="PeersFile"/> current, and deletes
/// the quarantine when the member has been rebuilt. A failure of either does not stop the member.</summary>
sealed class RebuildMaintenance(DataDirectory data, ReplicaLoop loop, TimeProvider time, ILogger logger)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    readonly Channel<bool> membersChanged = Channel.CreateBounded<bool>(1);
    object? members;

    /// <summary>Called on the loop's thread with each new view.</summary>
    public void Applied(StateView view)
    {
        if (ReferenceEquals(members, view.Cluster.Members))
            return;
        members = view.Cluster.Members;
        membersChanged.Writer.TryWrite(true);
    }

    /// <param name="known">The members according to the flags or another member; may be empty.</param>
    public Task RunAsync(IReadOnlyList<ClusterMember> known, CancellationToken stopping) =>
        Task.WhenAll(SavePeersAsync(known, stopping), DeleteQuarantineAsync(stopping));

    async Task SavePeersAsync(IReadOnlyList<ClusterMember> known, CancellationToken stopping)
    {
        if (known.Count > 0)
            Try(() => data.SavePeers(LogIndex.Zero, known));
        do
        {
            // While a new member replays the log, the state lists the members from before it was added.
            if (loop.View is var view && view.Cluster.Members.ContainsKey(loop.Status.Id))
                Try(() => data.SavePeers(view.Applied, view.Cluster.Members.Values));
        } while (await membersChanged.Reader.ReadAsync(stopping));
    }

    async Task DeleteQuarantineAsync(CancellationToken stopping)
    {
        if (!data.HasQuarantine)
            return;
        // A linearizable read succeeds only on a state that has everything that is committed.
        while (
            loop.Status.Recovery != RecoveryPhase.None
            || !loop.HasLeader
            || await loop.ReadIndexAsync(stopping).AsTask().WaitAsync(stopping) != StoreError.None
        )
            await Task.Delay(PollInterval, time, stopping);
        Try(data.DeleteQuarantine);
        MaintenanceLog.RebuiltAfterStartup(logger);
    }

    void Try(Action write)
    {
        try
        {
            write();
        }
        catch (StorageException e)
        {
            BootstrapLog.DataNotice(logger, e.Message);
        }
    }
}
