using Microsoft.Extensions.Logging;
using Store.Net.Dialing;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Node.Persistence;
using Store.Protocol;
using Store.State.Membership;
using Store.State.StateMachines;
using Store.Storage;
using Store.Storage.Data;

namespace Store.Node.Bootstrap;

/// <summary>
/// Prepares the rebuild of a member that detects corrupt data at startup. No files are moved until another member has
/// responded, so the last copy of the data remains untouched for <c>store salvage</c>.
/// </summary>
sealed class StartupRebuild(NodeOptions options, HttpDialer tls, TimeProvider time, ILogger logger)
{
    readonly List<CorruptPart> quarantined = [];

    /// <summary>
    /// The member list reported by the peer that this member rebuilds from. The list is empty until a peer has
    /// responded.
    /// </summary>
    public IReadOnlyList<ClusterMember> Members { get; private set; } = [];

    public bool IsStateLost => quarantined.Contains(CorruptPart.State);

    /// <summary>Quarantines the part of the data that caused the failure.</summary>
    /// <exception cref="BootException">No member is available to rebuild from.</exception>
    public async Task PrepareAsync(DataDirectory data, StorageException failure, CancellationToken cancellationToken)
    {
        if (data.Identity is not { } owner || options.ForceNewCluster)
            throw Unrecoverable(options, failure, "this member cannot be rebuilt automatically");
        var part = data.Quarantine.FindCorruptPart(StoredMetadata.Read);
        if (quarantined.Contains(part))
            throw Unrecoverable(options, failure, "the replacement data is also corrupt, so check the disk");
        var urls = SourceUrls(data, part);
        if (urls.Count == 0)
            throw Unrecoverable(options, failure, "no other member is available to rebuild from");

        var name = part == CorruptPart.Log ? "log" : "state";
        BootstrapLog.CorruptAtStartup(logger, name, failure.Message, urls);
        Members = await ClusterJoin.FindRunningAsync(owner.ClusterId, urls, tls, time, cancellationToken)
            ?? throw Unrecoverable(
                options,
                failure,
                $"no healthy member responded at {string.Join(',', urls)}, so start the other members first and then"
                    + $" restart this member"
            );
        if (part == CorruptPart.Log)
            data.Quarantine.MoveLog(StoredMetadata.Read, StorageOptions.Wal(options, logger));
        else
            data.Quarantine.MoveState();
        quarantined.Add(part);
        BootstrapLog.Quarantined(logger, name);
    }

    public static BootException Unrecoverable(NodeOptions options, StorageException failure, string reason) =>
        new(
            $"{failure.Message}; {reason}. If no healthy member is left, restore a backup or run: store salvage"
                + $" --data-dir {options.DataDirectory}"
                + (options.WalDirectory is { } wal ? $" --wal-dir {wal}" : "")
                + " --output-dir NEW",
            ExitCode.DataCorrupt
        );

    /// <summary>
    /// Returns the peer URLs of the members to rebuild from. Any member can provide the state, but recovering the log
    /// requires voters.
    /// </summary>
    List<string> SourceUrls(DataDirectory data, CorruptPart part)
    {
        var urls = data.Peers?.Peers.Where(peer => part == CorruptPart.State || !peer.IsLearner)
            .SelectMany(peer => peer.PeerUrls)
            ?? ClusterJoin.OtherPeerUrls(options);
        return
        [
            .. urls.Select(url =>
                options.PeerNamespace is "" ? url : PeerUrlRewriter.Rewrite(url, options.PeerNamespace)
            ),
        ];
    }
}
