using Google.Protobuf;
using Store.Agent.Catalog;
using Store.Agent.Restore;
using Store.Agent.Scratch;
using Store.Protocol.History;
using Store.State;
using Store.Storage;

namespace Store.Agent.Queries;

/// <summary>
/// A key range restored from backups into scratch space, queryable like a member's history. Disposing of it deletes the
/// files.
/// </summary>
sealed class RestoredRange : IDisposable
{
    readonly string folder;
    readonly IDisposable space;
    readonly RocksEngine engine;
    readonly PinnedView view;

    RestoredRange(string folder, IDisposable space, RocksEngine engine, RecoveryPlan plan)
    {
        (this.folder, this.space, this.engine) = (folder, space, engine);
        view = StateMachine.Open(engine, new()).View.Pin();
        History = new(view, plan.Chain[^1].Time.ToUnixTimeMilliseconds());
        Name = plan.Chain[^1].Id;
    }

    public HistoryReader History { get; }

    /// <summary>Of the backup that reaches up to it.</summary>
    string Name { get; }

    /// <param name="key">As in etcd's RangeRequest, like <paramref name="rangeEnd"/>.</param>
    public static async Task<RestoredRange> OpenAsync(
        RecoveryPlan plan,
        ByteString key,
        ByteString rangeEnd,
        BackupReader reader,
        ScratchSpace scratch,
        CancellationToken cancellationToken
    )
    {
        var folder = scratch.PathOf($"restore-{Guid.NewGuid():N}");
        using var unpacked = await UnpackedBackups.OpenAsync(plan, reader, scratch, cancellationToken);
        var space = scratch.Take(plan.Chain.Sum(backup => backup.PlainBytes));
        RocksEngine? engine = null;
        try
        {
            engine = RocksEngine.Open(folder, new());
            var backend = unpacked.History;
            StateRestore.Run(
                BackendRange.Of(
                    bucket => backend.Read(bucket).Select(pair => ThrowIfCanceled(pair, cancellationToken)),
                    key,
                    rangeEnd
                ),
                new(BumpRevision: 0, MarkCompacted: false) { FormerLeases = backend.FormerLeases, IsPartial = true },
                engine
            );
            return new(folder, space, engine, plan);
        }
        catch
        {
            engine?.Dispose();
            Remove(folder, space);
            throw;
        }
    }

    /// <summary>The same moment, with where it was read.</summary>
    public ResolvedRevision WithSource(ResolvedRevision moment)
    {
        (moment.Source, moment.Backup) = (Source.Backup, Name);
        return moment;
    }

    public void Dispose()
    {
        view.Dispose();
        engine.Dispose();
        Remove(folder, space);
    }

    /// <summary>Whoever asked may be gone before all is read.</summary>
    static BackendPair ThrowIfCanceled(BackendPair pair, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return pair;
    }

    static void Remove(string folder, IDisposable space)
    {
        if (Directory.Exists(folder))
            Directory.Delete(folder, recursive: true);
        space.Dispose();
    }
}
