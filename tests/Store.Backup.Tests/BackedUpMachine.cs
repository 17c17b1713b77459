using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Time.Testing;
using Store.Backup.Backups;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Backup.Scratch;
using Store.Backup.Targets;
using Store.State.EtcdFormat;
using Store.Telemetry.Throttling;

namespace Store.Backup.Tests;

/// <summary>
/// A state machine that is backed up to a temporary directory or to a given backup target. The test controls the clock.
/// </summary>
sealed class BackedUpMachine : IDisposable
{
    public const string ClusterId = "00000000000000aa",
        Incarnation = "0000000000000011",
        DirectoryPath = $"{ClusterId}-{Incarnation}";
    static readonly DateTimeOffset Start = new(2026, 11, 27, 20, 0, 0, TimeSpan.Zero);

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("backup-test-");
    KeyFiles? keys;
    BackupKey? key;
    uint ids;

    public BackedUpMachine(KeyFiles? keys = null, IBackupTarget? target = null)
    {
        this.keys = keys;
        Scratch = new(directory.CreateSubdirectory("scratch").FullName);
        Connect(target ?? new DirectoryTarget(directory.CreateSubdirectory("target").FullName));
    }

    /// <summary>
    /// The state machine. It keeps only a few recent events in memory, so most backups read from both memory and the
    /// storage engine.
    /// </summary>
    public Machine Machine { get; init; } = new(new() { EventTailBytes = 2_000 });

    /// <summary>The layout of the next backups.</summary>
    public Layout Layout { get; set; } = Layout.Log;

    /// <summary>A reader with the owner's key.</summary>
    public BackupReader Reader => new(Target, keys is null ? null : BackupKey.TryParse(keys.OwnerFile));

    public ScratchSpace Scratch { get; }

    public IBackupTarget Target { get; private set; }

    public BackupCatalog Catalog { get; private set; }

    public BackupWriter Writer { get; private set; }

    /// <summary>The current time, which advances with each backup.</summary>
    public DateTimeOffset Now { get; private set; } = Start;

    /// <summary>
    /// The maximum total size, in bytes, of incremental backups that a merge rewrites. Above this size, the merge packs
    /// the backups together without rewriting them.
    /// </summary>
    public long MaxRewriteBytes { get; init; } = MergePolicy.MaxRewriteBytes;

    /// <summary>The clock that determines when the agent's data keys expire.</summary>
    public FakeTimeProvider Clock { get; } = new(Start);

    public void Advance(TimeSpan time)
    {
        Now += time;
        Clock.Advance(time);
    }

    /// <summary>
    /// Simulates an agent start: discards all cached state and connects to <paramref name="target"/>.
    /// </summary>
    [MemberNotNull(nameof(Target), nameof(Catalog), nameof(Writer))]
    public void Connect(IBackupTarget target)
    {
        Target = target;
        key = keys is null ? null : BackupKey.TryParse(keys.AgentFile, Clock);
        Catalog = new(target, key);
        Writer = new(target, Catalog, key);
    }

    /// <summary>Takes an incremental backup, or a full backup if no existing chain can be continued.</summary>
    public async Task<Manifest> TakeNextAsync(CancellationToken cancellationToken, bool withHash = true)
    {
        var content = await Catalog.ReadAsync(DirectoryPath, cancellationToken);
        var newest = RecoveryPlan.Newest(content.Backups)?.Chain[^1];
        if (newest is null || newest.To < Machine.View.HistoryFloors.Highest)
            return (await TakeAsync(after: null, usesSlot: false, withHash, cancellationToken))!;
        var isSlotFree =
            content.Unusable.All(problem => problem.ManifestName != LogName.SlotAfter(newest))
            && !content.All.Any(backup => !backup.IsFull && backup.Position > newest.Position);
        var taken = await TakeAsync(newest, isSlotFree, withHash, cancellationToken)
            ?? throw new InvalidOperationException($"the catalog lacks the backup at {LogName.SlotAfter(newest)}");
        return Layout == Layout.Merged ? await MergeAsync(new([taken], IsRewritten: true), cancellationToken) : taken;
    }

    /// <summary>Continues any backup, as a second agent can. Returns <c>null</c> if the slot is taken.</summary>
    public Task<Manifest?> TakeAfterAsync(Manifest after, bool usesSlot, CancellationToken cancellationToken) =>
        TakeAsync(after, usesSlot, withHash: false, cancellationToken);

    /// <summary>Restarts the agent with new keys, which precede the current keys in the files.</summary>
    public void Rotate(KeyFiles next)
    {
        keys = new(
            [.. next.AgentFile, .. "\n---\n"u8, .. keys!.AgentFile],
            [.. next.OwnerFile, .. "\n---\n"u8, .. keys.OwnerFile]
        );
        Connect(Target);
    }

    public async Task<Manifest> TakeFullAsync(CancellationToken cancellationToken) =>
        (await TakeAsync(after: null, usesSlot: false, withHash: true, cancellationToken))!;

    async Task<Manifest?> TakeAsync(Manifest? after, bool usesSlot, bool withHash, CancellationToken cancellationToken)
    {
        using var view = Machine.View.Pin();
        var buckets = EtcdBackend.Buckets(view, new(after?.To ?? 0));
        var isStreamed = Layout != Layout.Files;
        using var image = isStreamed ? null : new SnapshotImage(buckets, cancellationToken);
        Advance(TimeSpan.FromSeconds(2));
        var draft = new Manifest
        {
            FeatureLevel = isStreamed ? Protocol.FeatureLevels.Newest : Protocol.FeatureLevels.First,
            Id = BackupName.NewId(Now, ids++),
            History = "history",
            Kind = after is null ? BackupKind.Full : BackupKind.Incremental,
            ClusterId = ClusterId,
            Incarnation = Incarnation,
            MemberId = "0000000000000001",
            From = after?.To ?? 0,
            To = view.View.Revision.Value,
            Compacted = view.View.CompactionPoints.Highest,
            AppliedIndex = view.View.Applied.Value,
            RevisionChecksum = view.RevisionChecksum(view.View.Revision),
            KvHash = withHash ? view.HashKv() : null,
            Points = [new(view.View.Revision.Value, Now)],
            PlainBytes = image?.Bytes ?? 0,
            Parts = [],
            Version = "test",
        };
        if (isStreamed && after is not null)
            draft = draft with
            {
                FromIndex = after.AppliedIndex,
                Placement = usesSlot && draft.Position > after.Position ? Placement.Slot : Placement.Log,
            };
        var content = image?.Read().Select(piece => new BucketChunk("", piece)) ?? BucketChunk.Encode(buckets);
        return await Writer.WriteAsync(draft, content.ToAsyncEnumerable(), TokenBucket.Unlimited, cancellationToken);
    }

    /// <summary>
    /// Merges the next eligible sequence of incremental backups. Returns <c>false</c> if there is nothing to merge.
    /// </summary>
    public async Task<bool> MergeAsync(CancellationToken cancellationToken)
    {
        var reader = new BackupReader(Target, key);
        var backups = (await Catalog.ReadAsync(DirectoryPath, cancellationToken)).Backups;
        var run = MergePolicy.Next(backups, reader.CanDecrypt, MaxRewriteBytes)
            ?? LogMergePolicy.Next(backups, Now, backup =>
                reader.CanDecrypt(backup) && MaxRewriteBytes == MergePolicy.MaxRewriteBytes
            );
        if (run is null)
            return false;
        await MergeAsync(run, cancellationToken);
        return true;
    }

    public async Task<Manifest> MergeAsync(MergeBatch run, CancellationToken cancellationToken)
    {
        var merger = new BackupMerger(new(Target, key), Writer, Scratch, "test");
        var merged = await merger.RunAsync(run, BackupName.NewId(Now, ids++), TokenBucket.Unlimited, cancellationToken);
        foreach (var source in run.Incrementals)
            await Catalog.RemoveAsync(source, cancellationToken);
        return merged;
    }

    /// <summary>
    /// Restores the state as a new process would, using only the backup target and the owner's key. The revision is not
    /// bumped, so the restored state can be compared with the original.
    /// </summary>
    public Task<Machine> RestoreAsync(RecoveryTarget target, CancellationToken cancellationToken) =>
        RestoreAsync(target, Reader.Key, cancellationToken);

    public async Task<Machine> RestoreAsync(RecoveryTarget target, BackupKey? key, CancellationToken cancellationToken)
    {
        var catalog = new BackupCatalog(Target, key);
        var content = await catalog.ExpandAsync(
            await catalog.ReadAsync("", cancellationToken),
            target,
            cancellationToken
        );
        var plan = RecoveryPlanner.Find(content, null, target);
        using var unpacked = await UnpackedBackups.OpenAsync(plan, new(Target, key), Scratch, cancellationToken);
        return Restore(unpacked);
    }

    public static Machine Restore(UnpackedBackups unpacked)
    {
        var engine = new MemoryEngine();
        var backend = unpacked.Backend;
        StateRestore.Run(backend.Read, new(0, MarkCompacted: false) { FormerLeases = backend.FormerLeases }, engine);
        return new(engine: engine);
    }

    public void Dispose()
    {
        Target.Dispose();
        directory.Delete(recursive: true);
    }
}
