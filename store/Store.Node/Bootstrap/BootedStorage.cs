using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Net.Dialing;
using Store.Node.Configuration;
using Store.Node.Persistence;
using Store.Protocol;
using Store.Raft;
using Store.Raft.Hosting;
using Store.State.Membership;
using Store.State.StateMachines;
using Store.Storage;
using Store.Storage.Data;
using Store.Storage.Engine;
using Store.Storage.Import;
using Store.Storage.Wal;

namespace Store.Node.Bootstrap;

/// <summary>Holds a member's opened storage, ready for the Raft core.</summary>
/// <param name="KnownMembers">
/// The members listed by the flags or by the running cluster. The membership stored in the state machine takes
/// precedence over this list.
/// </param>
public sealed record BootedStorage(
    ulong ClusterId,
    NodeId Self,
    DataDirectory Data,
    WriteAheadLog Log,
    RocksEngine Engine,
    StateMachine State,
    RaftStart Start,
    IReadOnlyList<ClusterMember> KnownMembers
)
{
    /// <summary>
    /// Whether the Raft log contains only the entries that add the initial members of a new or restored cluster.
    /// This normally means that the member has never voted or acknowledged an entry. It can also mean that the member
    /// was bootstrapped or restored again.
    /// </summary>
    public bool IsNew => Start.HardState is { Term.Value: 1, VotedFor.IsNone: true, Recovering: false };

    /// <summary>Whether a new member starts from restored data.</summary>
    public bool IsRestored => IsNew && Start.Snapshot.Index > LogIndex.Zero;

    /// <summary>
    /// Whether <see cref="State"/> is an empty placeholder. This happens when the state was lost and the Raft log no
    /// longer contains all of the entries needed to rebuild it.
    /// </summary>
    public bool IsStateLost => State.Applied < Start.Applied;

    /// <summary>
    /// Opens the data directory and bootstraps, joins or restarts the member. After the first start, only the data
    /// directory determines the member's identity, and --initial-cluster and related flags are ignored. This is etcd's
    /// rule, and it allows manifests to remain unchanged.
    /// </summary>
    public static async Task<BootedStorage> OpenAsync(
        NodeOptions options,
        HttpDialer tls,
        TimeProvider time,
        ILogger logger,
        CancellationToken cancellationToken
    )
    {
        var started = Stopwatch.GetTimestamp();
        if (EtcdImport.Run(options.DataDirectory, options.WalDirectory, FirstEntries, time) is { } original)
            BootstrapLog.Imported(logger, original);
        var data = OpenDirectory(options);
        try
        {
            if (
                data.Identity is null
                && options.MemberDiscovery is { } discovery
                && (discovery.FindsRunningClusters || options.InitialClusterState == InitialClusterState.New)
            )
            {
                options = options with { InitialCluster = await discovery.FindAsync(cancellationToken) };
                BootstrapLog.Discovered(logger, string.Join(',', options.InitialCluster));
            }

            var (clusterId, self, members) =
                data.Identity is { } owner ? (owner.ClusterId, owner.Member, [])
                : options.InitialClusterState == InitialClusterState.New
                    ? await ClusterJoin.BootstrapAsync(options, tls, time, cancellationToken)
                : await ClusterJoin.FetchMembersAsync(options, tls, time, cancellationToken);
            var rebuild = new StartupRebuild(options, tls, time, logger);
            BootedStorage? booted = null;
            while (booted is null)
            {
                try
                {
                    var known = members.Count > 0 ? members : rebuild.Members;
                    booted = Open(options, data, new(clusterId, self), known, rebuild.IsStateLost, logger);
                }
                catch (StorageException e) when (e.ExitCode == ExitCode.DataCorrupt)
                {
                    await rebuild.PrepareAsync(data, e, cancellationToken);
                }
                catch (Exception e) when (MemoryShortage.IsCauseOf(e))
                {
                    throw MemoryShortage.OfDirectory(options);
                }
            }
            foreach (var notice in data.Notices)
                BootstrapLog.DataNotice(logger, notice);
            var mode =
                members.Count == 0 ? "restart"
                : options.InitialClusterState == InitialClusterState.New ? "new cluster"
                : "join";
            var last = booted.Start.Entries is [.., var entry] ? entry.Index : booted.Start.Snapshot.Index;
            BootstrapLog.Booted(
                logger,
                self.ToString(),
                clusterId.ToString("x"),
                mode,
                booted.State.Applied.Value,
                last.Value,
                (long)Stopwatch.GetElapsedTime(started).TotalMilliseconds
            );
            return booted;
        }
        catch
        {
            data.Dispose();
            throw;
        }
    }

    static PersistRequest FirstEntries(RestoredEtcdLog log) =>
        InitialMembership.Entries(MemberListJson.Parse(log.MembersJson));

    static DataDirectory OpenDirectory(NodeOptions options)
    {
        try
        {
            return DataDirectory.Open(options.DataDirectory, options.WalDirectory);
        }
        catch (StorageException e) when (e.ExitCode == ExitCode.DataCorrupt)
        {
            throw StartupRebuild.Unrecoverable(
                options,
                e,
                "all copies of the member identity are corrupt, so the member must be replaced"
            );
        }
    }

    /// <summary>Applies the on-disk changes of --force-new-cluster without starting the member.</summary>
    public static void ForceNewCluster(NodeOptions options)
    {
        using var data = DataDirectory.Open(options.DataDirectory, options.WalDirectory);
        var owner = data.Identity
            ?? throw new BootException(
                $"{options.DataDirectory}: no member data found; set --data-dir to the data directory of an existing"
                    + $" member"
            );
        options = options with { ForceNewCluster = true };
        var forced = Open(options, data, owner, [], isStateLost: false, NullLogger.Instance);
        forced.Engine.Dispose();
        forced.Log.Dispose();
    }

    /// <summary>
    /// Returns the initial members for a member whose Raft log is empty. If the member crashed during its first start,
    /// the flags or discovery may now describe a different cluster than the data directory. Startup then fails, because
    /// only the user can decide which member list is correct.
    /// </summary>
    static IReadOnlyList<ClusterMember> GetInitialMembers(NodeOptions options, ulong clusterId)
    {
        var (named, _, members) = InitialMembership.FromOptions(options);
        return named == clusterId
            ? members
            : throw new BootException(
                $"{options.DataDirectory} was initialized for cluster {clusterId:x}, but the configured members belong"
                    + $" to cluster {named:x}; the directory contains no data yet, so remove it and restart the member"
            );
    }

    static BootedStorage Open(
        NodeOptions options,
        DataDirectory data,
        DataOwner identity,
        IReadOnlyList<ClusterMember> members,
        bool isStateLost,
        ILogger logger
    )
    {
        var (clusterId, self) = identity;
        var started = Stopwatch.GetTimestamp();
        var storage = data.OpenStorage(
            identity,
            StorageOptions.Wal(options, logger),
            StorageOptions.Rocks(options, logger),
            isStateLost ? null : StoredMetadata.Read
        );
        BootstrapLog.BackendOpened(logger, data.Path, GoDuration.Format(Stopwatch.GetElapsedTime(started)));
        try
        {
            var state = StateMachine.Open(storage.Engine, options.ToStateOptions());
            BootstrapLog.StateRestored(logger, state.View.Revision.Value);
            if (state.View.Cluster.Removed.Contains(self))
                throw new BootException(
                    $"the member {self} has been permanently removed from the cluster; to rejoin, delete its data"
                        + $" directory and add the member again",
                    ExitCode.Success
                );
            var content = storage.Content;
            if (isStateLost && state.Applied < content.Start.Index)
                return Booted(WithoutState(content, members));
            if (data.Identity is null)
                data.Initialize(identity);
            else if (!IsEmpty(content))
                RestoredMembership.Compare(options, content, state.View.Cluster, logger);
            // Write the initial entries whenever the log is empty, including after a crash that left only the identity
            // on disk. This is safe because a member with an empty log has not voted or acknowledged any entry.
            if (
                options.InitialClusterState == InitialClusterState.New
                && IsEmpty(content)
                && state.Applied == LogIndex.Zero
            )
                content = WriteInitialEntries(storage.Log, content, GetInitialMembers(options, clusterId));
            var boot = BootRule.Decide(content, state.Applied, state.AppliedTerm, state.Config, storage.Installed);
            if (boot.Repair is { } repair)
                storage.Log.Persist([repair]);
            var start = boot.Start with { Config = state.Config };
            if (
                options.ForceNewCluster
                && ForcedNewCluster.Entries(start, self, ForcedNewCluster.EpochFor(state.View)) is { } forced
            )
            {
                storage.Log.Persist([forced]);
                start = ForcedNewCluster.Append(start, forced);
                BootstrapLog.ClusterForced(logger, self.ToString(), forced.Entries.Count - 1);
            }
            return Booted(start);

            BootedStorage Booted(RaftStart raft) =>
                new(clusterId, self, data, storage.Log, storage.Engine, state, raft, members);
        }
        catch
        {
            storage.Engine.Dispose();
            storage.Log.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Returns the Raft start state for a member that has lost its state machine data, which includes the cluster
    /// configuration. All members are treated as learners until a snapshot restores the configuration. In the meantime,
    /// this member can request a snapshot and vote, but it does not start elections.
    /// </summary>
    static RaftStart WithoutState(WalContent log, IReadOnlyList<ClusterMember> members) =>
        new(log.HardState, log.Start, log.Entries, log.Start.Index, new([], [.. members.Select(member => member.Id)]));

    static bool IsEmpty(WalContent content) =>
        content.Entries.Count == 0 && content.HardState == default && content.Start.Index == LogIndex.Zero;

    static WalContent WriteInitialEntries(WriteAheadLog log, WalContent content, IReadOnlyList<ClusterMember> members)
    {
        var first = InitialMembership.Entries(members);
        log.Persist([first]);
        return content with { HardState = first.HardState!.Value, Entries = first.Entries };
    }
}
