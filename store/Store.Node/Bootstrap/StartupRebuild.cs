using Microsoft.Extensions.Logging;
using Store.Net.Dialing;
using Store.Node.Configuration;
using Store.Node.Peers;
using Store.Node.Persistence;
using Store.Protocol;
using Store.State;
using Store.Storage;

namespace Store.Node.Bootstrap;

/// <summary>
/// Prepares the rebuild of a member that finds its data corrupt at startup. Nothing is moved until another member of
/// the cluster has responded, so the last copy of the data stays as it is for `store salvage`.
/// </summary>
sealed class StartupRebuild(NodeOptions options, HttpDialer tls, TimeProvider time, ILogger logger)
{
    readonly List<CorruptPart> quarantined = [];

    /// <summary>The members as the source lists them; empty until one has responded.</summary>
    public IReadOnlyList<ClusterMember> Members { get; private set; } = [];

    public bool IsStateLost => quarantined.Contains(CorruptPart.State);

    /// <summary>Quarantines the part of the data that has caused the failure.</summary>
    /// <exception cref="BootException">There is no source to rebuild from.</exception>
    public async Task PrepareAsync(DataDirectory data, StorageException failure, CancellationToken cancellationToken)
    {
        if (data.Identity is not { } owner || options.ForceNewCluster)
            throw Unrecoverable(options, failure, "this member cannot be rebuilt automatically");
        var part = data.Locate(StateMachine.PointOf);
        if (quarantined.Contains(part))
            throw Unrecoverable(options, failure, "its replacement is corrupt as well, so check the disk");
        var urls = SourceUrls(data, part);
        if (urls.Count == 0)
            throw Unrecoverable(options, failure, "there is no other member to rebuild this one from");

        var name = part == CorruptPart.Log ? "log" : "state";
        BootstrapLog.CorruptAtStartup(logger, name, failure.Message, urls);
        Members = await ClusterJoin.FindRunningAsync(owner.ClusterId, urls, tls, time, cancellationToken)
            ?? throw Unrecoverable(
                options,
                failure,
                $"no healthy member responds at {string.Join(',', urls)}, so start the others and then this one"
            );
        if (part == CorruptPart.Log)
            data.QuarantineLog(StateMachine.PointOf, StorageOptions.Wal(options, logger));
        else
            data.QuarantineState();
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

    /// <summary>Any member can provide the state, but only voters can vouch for the log.</summary>
    List<string> SourceUrls(DataDirectory data, CorruptPart part)
    {
        var urls = data.Peers?.Peers.Where(peer => part == CorruptPart.State || !peer.IsLearner)
            .SelectMany(peer => peer.PeerUrls)
            ?? ClusterJoin.Others(options);
        return
        [
            .. urls.Select(url => options.PeerNamespace is "" ? url : PeerUrlRewriter.Move(url, options.PeerNamespace)),
        ];
    }
}
