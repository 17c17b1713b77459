using System.Diagnostics;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Store.Net.Dialing;
using Store.Node.Configuration;
using Store.Node.Persistence;
using Store.Protocol;
using Store.Raft;
using Store.State;
using Store.Storage;
using Store.Telemetry.Logging;

namespace Store.Node.Bootstrap;

/// <summary>A member's data, open and ready for the core.</summary>
/// <param name="KnownMembers">Whom the flags or the running cluster named; what the state tells of is newer.</param>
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
    /// The log holds the first members of a new cluster and nothing else: this member has promised nothing to anybody,
    /// or its disk was lost and it does not know what it has promised.
    /// </summary>
    public bool IsNew =>
        Start.Snapshot.Index == LogIndex.Zero
        && Start.HardState is { Term.Value: 1, VotedFor.IsNone: true, Recovering: false };

    /// <summary><see cref="State"/> is an empty placeholder, and the log does not reach back far enough to rebuild
    /// it.</summary>
    public bool IsStateLost => State.Applied < Start.Applied;

    /// <summary>
    /// Once a member has begun its data directory alone says who it is: --initial-cluster and the rest are for the
    /// first start (etcd's rule, which lets manifests stay as they are).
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
                    ? await ClusterJoin.BeginAsync(options, tls, time, cancellationToken)
                : await ClusterJoin.AskAsync(options, tls, time, cancellationToken);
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
            }
            foreach (var notice in data.Notices)
                BootstrapLog.DataNotice(logger, notice);
            var how =
                members.Count == 0 ? "restart"
                : options.InitialClusterState == InitialClusterState.New ? "new cluster"
                : "join";
            var last = booted.Start.Entries is [.., var entry] ? entry.Index : booted.Start.Snapshot.Index;
            BootstrapLog.Booted(
                logger,
                self.ToString(),
                clusterId.ToString("x"),
                how,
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

    static DataDirectory OpenDirectory(NodeOptions options)
    {
        try
        {
            return DataDirectory.Open(options.DataDirectory, options.WalDirectory);
        }
        catch (StorageException e) when (e.ExitCode == ExitCode.DataCorrupt)
        {
            throw StartupRebuild.Unrecoverable(options, e, "no copy of the identity is intact, so replace this member");
        }
    }

    /// <summary>Does to the disk what a start with --force-new-cluster does, and starts nobody.</summary>
    public static void Force(NodeOptions options)
    {
        using var data = DataDirectory.Open(options.DataDirectory, options.WalDirectory);
        var owner = data.Identity
            ?? throw new BootException(
                $"{options.DataDirectory}: no member has begun here; give the --data-dir of one"
            );
        options = options with { ForceNewCluster = true };
        var forced = Open(options, data, owner, [], isStateLost: false, NullLogger.Instance);
        forced.Engine.Dispose();
        forced.Log.Dispose();
    }

    /// <summary>The flags, or what was discovered, may name others than before the crash: then nobody has promised
    /// anything, and it is for the user to say who is right.</summary>
    static IReadOnlyList<ClusterMember> FirstMembers(NodeOptions options, ulong clusterId)
    {
        var (named, _, members) = InitialMembership.Of(options);
        return named == clusterId
            ? members
            : throw new BootException(
                $"{options.DataDirectory} was made for cluster {clusterId:x}, but the members named now are"
                    + $" those of {named:x}; it holds nothing yet: remove it, and start again"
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
            isStateLost ? null : StateMachine.PointOf
        );
        BootstrapLog.BackendOpened(logger, data.Path, GoDuration.Format(Stopwatch.GetElapsedTime(started)));
        try
        {
            var state = StateMachine.Open(storage.Engine, options.ToStateOptions());
            BootstrapLog.StateRestored(logger, state.View.Revision.Value);
            if (state.View.Cluster.Removed.Contains(self))
                throw new BootException(
                    $"the member {self} has been permanently removed from the cluster; remove its data"
                        + " directory, and add the member anew to bring it back",
                    ExitCode.Success
                );
            var content = storage.Content;
            if (isStateLost && state.Applied < content.Start.Index)
                return Booted(WithoutState(content, members));
            if (data.Identity is null)
                data.Begin(identity);
            else if (!IsEmpty(content))
                RestoredMembership.Compare(options, content, state.View.Cluster, logger);
            // Also when a crash came between the two: an empty log has promised nothing to anybody.
            if (
                options.InitialClusterState == InitialClusterState.New
                && IsEmpty(content)
                && state.Applied == LogIndex.Zero
            )
                content = Begin(storage.Log, content, FirstMembers(options, clusterId));
            var boot = BootRule.Decide(content, state.Applied, state.AppliedTerm, state.Config, storage.Installed);
            if (boot.Repair is { } repair)
                storage.Log.Persist([repair]);
            var start = boot.Start with { Config = state.Config };
            if (options.ForceNewCluster && ForcedNewCluster.Entries(start, self) is { } forced)
            {
                storage.Log.Persist([forced]);
                start = ForcedNewCluster.Append(start, forced);
                BootstrapLog.ClusterForced(logger, self.ToString(), forced.Entries.Count);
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

    /// <summary>The configuration is lost with the state. Until a snapshot brings it back, all members count as
    /// learners: this member can ask them for the state, and it votes, but it does not campaign.</summary>
    static RaftStart WithoutState(WalContent log, IReadOnlyList<ClusterMember> members) =>
        new(log.HardState, log.Start, log.Entries, log.Start.Index, new([], [.. members.Select(member => member.Id)]));

    static bool IsEmpty(WalContent content) =>
        content.Entries.Count == 0 && content.HardState == default && content.Start.Index == LogIndex.Zero;

    static WalContent Begin(WriteAheadLog log, WalContent content, IReadOnlyList<ClusterMember> members)
    {
        var first = InitialMembership.Entries(members);
        log.Persist([first]);
        return content with { HardState = first.HardState!.Value, Entries = first.Entries };
    }
}
