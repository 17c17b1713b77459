using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Time.Testing;
using Store.Agent.Backups;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Restore;
using Store.Agent.Scratch;
using Store.Agent.Targets;
using Store.State;
using Store.State.Tests;
using Store.Telemetry.Throttling;

namespace Store.Agent.Tests;

/// <summary>A state machine whose state is backed up into a folder, or into what a test gives, with the time told by
/// the test.</summary>
sealed class BackedUpMachine : IDisposable
{
    public const string ClusterId = "00000000000000aa",
        Incarnation = "0000000000000011",
        Folder = $"{ClusterId}-{Incarnation}";
    static readonly DateTimeOffset Start = new(2026, 11, 27, 20, 0, 0, TimeSpan.Zero);

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("backup-test-");
    readonly KeyFiles? keys;
    BackupKey? key;
    uint ids;

    public BackedUpMachine(KeyFiles? keys = null, IBackupTarget? target = null)
    {
        this.keys = keys;
        Scratch = new(folder.CreateSubdirectory("scratch").FullName);
        Connect(target ?? new DirectoryTarget(folder.CreateSubdirectory("target").FullName));
    }

    /// <summary>With so few events in memory that most of what is backed up comes from there in part, and from the
    /// engine in part.</summary>
    public Machine Machine { get; } = new(new() { EventTailBytes = 2_000 });

    public ScratchSpace Scratch { get; }

    public IBackupTarget Target { get; private set; }

    public BackupCatalog Catalog { get; private set; }

    public BackupWriter Writer { get; private set; }

    /// <summary>Moves on with each backup.</summary>
    public DateTimeOffset Now { get; private set; } = Start;

    /// <summary>Longer runs of deltas are put together as they are.</summary>
    public long ShortBytesMax { get; init; } = MergePolicy.ShortBytesMax;

    /// <summary>What the agent's keys grow old by.</summary>
    public FakeTimeProvider Clock { get; } = new(Start);

    public void Advance(TimeSpan time)
    {
        Now += time;
        Clock.Advance(time);
    }

    /// <summary>As an agent does that starts: it knows nothing but what is there.</summary>
    [MemberNotNull(nameof(Target), nameof(Catalog), nameof(Writer))]
    public void Connect(IBackupTarget target)
    {
        Target = target;
        key = keys is null ? null : BackupKey.Of(keys.OfAgents, Clock);
        Catalog = new(target, key);
        Writer = new(target, Catalog, key, Scratch);
    }

    /// <summary>What the other backups lack, or everything when they cannot be gone on from.</summary>
    public async Task<Manifest> TakeNextAsync(CancellationToken cancellationToken)
    {
        var newest = RecoveryPlan.Newest((await Catalog.ReadAsync(Folder, cancellationToken)).Backups)?.Chain[^1];
        return await TakeAsync(
            newest is null || newest.To < Machine.View.Compacted.Value ? null : newest,
            cancellationToken
        );
    }

    public Task<Manifest> TakeFullAsync(CancellationToken cancellationToken) => TakeAsync(null, cancellationToken);

    async Task<Manifest> TakeAsync(Manifest? after, CancellationToken cancellationToken)
    {
        using var view = Machine.View.Pin();
        using var image = new SnapshotImage(EtcdBackend.Of(view, new(after?.To ?? 0)), cancellationToken);
        Advance(TimeSpan.FromSeconds(2));
        var draft = new Manifest
        {
            Format = Manifest.CurrentFormat,
            Id = BackupName.NewId(Now, ids++),
            History = "history",
            Kind = after is null ? BackupKind.Full : BackupKind.Delta,
            ClusterId = ClusterId,
            Incarnation = Incarnation,
            MemberId = "0000000000000001",
            From = after?.To ?? 0,
            To = view.View.Revision.Value,
            Compacted = view.View.Compacted.Value,
            AppliedIndex = view.View.Applied.Value,
            Mark = view.MarkOf(view.View.Revision),
            KvHash = view.HashKv(),
            Points = [new(view.View.Revision.Value, Now)],
            PlainBytes = image.Bytes,
            Parts = [],
            Version = "test",
        };
        return await Writer.WriteAsync(draft, image.ReadAsync(), TokenBucket.Unlimited, cancellationToken);
    }

    /// <summary>One run of deltas that waits for it; false when there is none.</summary>
    public async Task<bool> MergeAsync(CancellationToken cancellationToken)
    {
        var reader = new BackupReader(Target, key);
        if (
            MergePolicy.Next((await Catalog.ReadAsync(Folder, cancellationToken)).Backups, reader.Opens, ShortBytesMax)
            is not { } run
        )
            return false;
        await new BackupMerger(Catalog, reader, Writer, Scratch, "test").RunAsync(
            run,
            BackupName.NewId(Now, ids++),
            TokenBucket.Unlimited,
            cancellationToken
        );
        return true;
    }

    /// <summary>
    /// As a process does that knows nothing but the folder, and the owner's key. The revision stays, so that states can
    /// be compared.
    /// </summary>
    public Task<Machine> RestoreAsync(RecoveryTarget target, CancellationToken cancellationToken) =>
        RestoreAsync(target, keys is null ? null : BackupKey.Of(keys.OfOwner), cancellationToken);

    public async Task<Machine> RestoreAsync(RecoveryTarget target, BackupKey? key, CancellationToken cancellationToken)
    {
        var plan = RecoveryPlanner.Find(
            await new BackupCatalog(Target, key).ReadAsync("", cancellationToken),
            null,
            target
        );
        using var unpacked = await UnpackedBackups.OpenAsync(plan, new(Target, key), Scratch, cancellationToken);
        var engine = new MemoryEngine();
        var backend = unpacked.Backend;
        StateRestore.Run(backend.Read, new(0, MarkCompacted: false) { FormerLeases = backend.FormerLeases }, engine);
        return new(engine: engine);
    }

    public void Dispose()
    {
        Target.Dispose();
        folder.Delete(recursive: true);
    }
}
