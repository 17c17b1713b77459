using System.Threading.Channels;
using Microsoft.Extensions.Logging;
using Store.Node.Bootstrap;
using Store.Node.Loop;
using Store.Raft;
using Store.Raft.Recovery;
using Store.State;
using Store.State.Membership;
using Store.State.Views;
using Store.Storage;
using Store.Storage.Data;

namespace Store.Node.Maintenance;

/// <summary>
/// Performs the background work for <see cref="StartupRebuild"/>. It keeps <see cref="PeersFile"/> up to date and
/// deletes the quarantined data after the member has been rebuilt. A failure in either task does not stop the member.
/// </summary>
sealed class RebuildMaintenance(DataDirectory data, ReplicaLoop loop, TimeProvider time, ILogger logger)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(200);

    readonly Channel<bool> membersChanged = Channel.CreateBounded<bool>(1);
    object? members;

    /// <summary>Detects membership changes. Called on the replica loop thread for each new view.</summary>
    public void OnApplied(StateView view)
    {
        if (ReferenceEquals(members, view.Cluster.Members))
            return;
        members = view.Cluster.Members;
        membersChanged.Writer.TryWrite(true);
    }

    /// <summary>Runs both tasks until the member stops.</summary>
    /// <param name="known">The members listed by the flags or by another member. The list may be empty.</param>
    public Task RunAsync(IReadOnlyList<ClusterMember> known, CancellationToken stopping) =>
        Task.WhenAll(SavePeersAsync(known, stopping), DeleteQuarantineAsync(stopping));

    async Task SavePeersAsync(IReadOnlyList<ClusterMember> known, CancellationToken stopping)
    {
        if (known.Count > 0)
            Try(() => data.SavePeers(LogIndex.Zero, known));
        do
        {
            // Skip an outdated membership. While a new member replays the log, its state lists only the members that
            // existed before it was added.
            if (loop.View is var view && view.Cluster.Members.ContainsKey(loop.Status.Id))
                Try(() => data.SavePeers(view.Applied, view.Cluster.Members.Values));
        } while (await membersChanged.Reader.ReadAsync(stopping));
    }

    async Task DeleteQuarantineAsync(CancellationToken stopping)
    {
        if (!data.Quarantine.Exists)
            return;
        // A successful linearizable read proves that the state contains all committed entries.
        while (
            loop.Status.Recovery != RecoveryPhase.None
            || !loop.HasLeader
            || await loop.ReadIndexAsync(stopping).AsTask().WaitAsync(stopping) != StoreError.None
        )
            await Task.Delay(PollInterval, time, stopping);
        Try(data.Quarantine.Delete);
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
