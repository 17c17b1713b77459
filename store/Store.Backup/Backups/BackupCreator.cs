using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Members;
using Store.Backup.Planning;
using Store.Protocol;
using Store.Protocol.Backup;
using Store.Telemetry.Throttling;

namespace Store.Backup.Backups;

/// <summary>The result of an attempt to take an incremental backup.</summary>
public closed record IncrementalResult
{
    public sealed record Taken(Manifest Backup) : IncrementalResult;

    /// <summary>The member's history does not continue from the preceding backup.</summary>
    public sealed record NotContinued : IncrementalResult;

    /// <summary>Another agent has continued the preceding backup first.</summary>
    public sealed record Overtaken : IncrementalResult;
}

/// <summary>Takes a backup, by streaming the member's snapshot to the target.</summary>
/// <param name="fullRateLimit">The rate limit for full backups in bytes per second, or 0 for no limit.</param>
/// <param name="newId">Returns a new <see cref="Manifest.Id"/>.</param>
public sealed class BackupCreator(
    IMember member,
    BackupWriter writer,
    long fullRateLimit,
    string? clusterName,
    Func<string> newId,
    TimeProvider time
)
{
    /// <summary>Takes a full backup.</summary>
    /// <param name="newest">The latest backup that led to the member's data.</param>
    /// <param name="lineage">The new backup is part of its history, if the member still continues that.</param>
    /// <param name="sequence">See <see cref="Manifest.Sequence"/>.</param>
    /// <param name="onStarted">
    /// A callback that receives the draft manifest long before the backup is published, so that incremental backups can
    /// build on the draft.
    /// </param>
    public async Task<Manifest> CreateFullAsync(
        Manifest? newest,
        Lineage lineage,
        long sequence,
        Action<Manifest> onStarted,
        CancellationToken cancellationToken
    )
    {
        var request = new CopyRequest
        {
            AfterRevision = newest?.To ?? 0,
            Full = true,
            PrefersPairs = true,
            BytesPerSecond = fullRateLimit,
        };
        using var copy = await member.CopyAsync(request, cancellationToken)
            ?? throw new BackupException(BackupFailure.Member, "the member rejected the request for a full snapshot");
        var draft = CreateDraft(copy.Header, lineage) with { Sequence = sequence, Ancestry = lineage.Ancestry };
        var previous = newest is not null && BackupComparison.ContinuesFrom(copy.Header, newest) ? newest : null;
        // The times before a fork or a gap belong to the previous history.
        var hasEarlierPoints = previous is not null && lineage.Forks.All(fork => fork.History != previous.History);
        draft = draft with
        {
            History = previous is not null && previous.History == lineage.History ? previous.History : draft.History,
            Previous = previous?.To,
            Points = hasEarlierPoints ? draft.Points : [draft.Points[^1]],
        };
        onStarted(draft);
        var throttle = TokenBucket.ForBytes(fullRateLimit, burst: TimeSpan.FromSeconds(1), time);
        return (await writer.WriteAsync(draft, copy.Content, throttle, cancellationToken))!;
    }

    public async Task<IncrementalResult> CreateIncrementalAsync(
        NextBackup.Incremental next,
        Lineage lineage,
        CancellationToken cancellationToken
    )
    {
        var after = next.After;
        using var copy = await member.CopyAsync(
            new() { AfterRevision = after.To, PrefersPairs = true },
            cancellationToken
        );
        if (copy is null || !BackupComparison.ContinuesFrom(copy.Header, after))
            return new IncrementalResult.NotContinued();
        var draft = CreateDraft(copy.Header, lineage) with
        {
            Kind = BackupKind.Incremental,
            From = after.To,
            History = after.History,
            Sequence = Math.Max(after.Sequence, next.Sequence),
        };
        // A backup that ends where it starts would take the slot that follows it.
        if (draft.IsStreamed)
            draft = draft with
            {
                FromIndex = after.AppliedIndex,
                Placement = next.UsesSlot && draft.Position > after.Position ? Placement.Slot : Placement.Log,
            };
        return await writer.WriteAsync(draft, copy.Content, TokenBucket.Unlimited, cancellationToken) is { } taken
            ? new IncrementalResult.Taken(taken)
            : new IncrementalResult.Overtaken();
    }

    /// <summary>Describes the member's current state, with its KV hash, without storing anything.</summary>
    /// <returns>The manifest, or <c>null</c> if the member does not continue from the backup.</returns>
    public async Task<Manifest?> CreateReferenceAsync(
        Manifest after,
        Lineage lineage,
        CancellationToken cancellationToken
    ) =>
        await member.HeaderAsync(after.To, withHash: true, cancellationToken) is { } head
        && BackupComparison.ContinuesFrom(head, after)
            ? CreateDraft(head, lineage) with
            {
                History = after.History,
            }
            : null;

    /// <summary>Creates the draft manifest of a full backup that starts a new history.</summary>
    Manifest CreateDraft(CopyHeader head, Lineage lineage)
    {
        if (FeatureLevels.CheckCluster(head.FeatureLevel) is { } problem)
            throw new BackupException(BackupFailure.Misconfigured, $"the agent cannot take a backup: {problem}");
        var id = newId();
        return new()
        {
            FeatureLevel = head.FeatureLevel,
            Id = id,
            History = id,
            Forks = lineage.Forks is [] ? null : [.. lineage.Forks],
            Recovery = lineage.Recovery,
            Kind = BackupKind.Full,
            ClusterId = BackupName.FormatId(head.ClusterId),
            Incarnation = BackupName.FormatId(head.Incarnation),
            ClusterName = clusterName,
            MemberId = BackupName.FormatId(head.MemberId),
            From = 0,
            To = head.Revision,
            Compacted = head.CompactRevision,
            AppliedIndex = head.AppliedIndex,
            RevisionChecksum = head.Checksum,
            KvHash = head.HasKvHash ? head.KvHash : null,
            Points =
            [
                .. head.EarlierPoints.Select(each =>
                    PointOf(each.Revision, each.TimeMs, each.ClockEra, each.ClockOffsetMs)
                ),
                PointOf(head.Revision, head.TimeMs, head.ClockEra, head.ClockOffsetMs) with
                {
                    LagMs = head.HasLagMs ? head.LagMs : null,
                },
            ],
            PlainBytes = head.SizeBytes,
            Parts = [],
            Version = head.Version,
        };
    }

    static RecoveryPoint PointOf(long revision, long timeMs, uint era, long offsetMs) =>
        new(revision, DateTimeOffset.FromUnixTimeMilliseconds(timeMs)) { Era = era, OffsetMs = offsetMs };
}
