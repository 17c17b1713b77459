using Google.Protobuf;
using Store.Backup.Catalog;
using Store.Backup.Restore;
using Store.Backup.Scratch;
using Store.Protocol.History;
using Store.State.EtcdFormat;
using Store.State.History;
using Store.State.Mvcc;
using Store.State.Views;
using Store.Storage.Engine;

namespace Store.Backup.Queries;

/// <summary>
/// A key range that is restored from backups into scratch space and can be queried like a member's history. Disposing
/// it deletes the files.
/// </summary>
sealed class RestoredRange : IDisposable
{
    /// <summary>The steps in which scratch space is reserved, because the size of a range is not known ahead.</summary>
    const long ReservationBytes = 1 << 20;

    readonly string directory;
    readonly List<IDisposable> space;
    readonly RocksEngine engine;
    readonly PinnedView view;

    RestoredRange(
        string directory,
        List<IDisposable> space,
        RocksEngine engine,
        RecoveryPlan plan,
        ByteString key,
        ByteString rangeEnd
    )
    {
        this.directory = directory;
        this.space = space;
        this.engine = engine;
        view = ScratchState.Default.Open(engine).Pin();
        History = new(view, plan.Chain[^1].Time.ToUnixTimeMilliseconds())
        {
            Scope = HistoryScope.Retained(view.View, key, rangeEnd),
        };
        BackupId = plan.Chain[^1].Id;
    }

    public HistoryReader History { get; }

    /// <summary>The ID of the last backup in the chain.</summary>
    string BackupId { get; }

    /// <summary>Restores a key range from open backups.</summary>
    /// <param name="key">
    /// The start of the range. This argument and <paramref name="rangeEnd"/> have the same meaning as in etcd's
    /// RangeRequest.
    /// </param>
    /// <param name="since">
    /// A revision whose time is needed. Otherwise, only the changes and the ends of the history have correct times.
    /// </param>
    public static Task<RestoredRange> CreateAsync(
        UnpackedBackups unpacked,
        ByteString key,
        ByteString rangeEnd,
        long? since,
        ScratchSpace scratch,
        CancellationToken cancellationToken
    ) =>
        Task.Factory.StartNew(
            () => Create(unpacked, key, rangeEnd, since, scratch, cancellationToken),
            cancellationToken,
            TaskCreationOptions.LongRunning,
            TaskScheduler.Default
        );

    static RestoredRange Create(
        UnpackedBackups unpacked,
        ByteString key,
        ByteString rangeEnd,
        long? since,
        ScratchSpace scratch,
        CancellationToken cancellationToken
    )
    {
        var directory = scratch.PathOf($"restore-{Guid.NewGuid():N}");
        List<IDisposable> space = [];
        var unreserved = 0L;
        var oldest = Math.Max(unpacked.Plan.Chain[0].Compacted, Revision.Initial.Value);
        List<Revision> dated = [new(oldest), new(since ?? oldest), new(unpacked.Plan.Until)];
        RocksEngine? engine = null;
        try
        {
            engine = RocksEngine.Open(directory, new());
            var backend = unpacked.History;
            var range = BackendRange.Filter(
                bucket => backend.Read(bucket).Select(pair => ThrowIfCanceled(pair, cancellationToken)),
                key,
                rangeEnd
            );
            ScratchState.Default.Restore(
                bucket => bucket == BucketChunk.Rows ? range(bucket).Select(Admit) : range(bucket),
                new(BumpRevision: 0, MarkCompacted: false)
                {
                    FormerLeases = backend.FormerLeases,
                    IsPartial = true,
                    PartialRevision = unpacked.Plan.Until,
                },
                engine
            );
            backend.SaveTimes(dated, engine);
            return new(directory, space, engine, unpacked.Plan, key, rangeEnd);
        }
        catch
        {
            engine?.Dispose();
            Remove(directory, space);
            throw;
        }

        BackendPair Admit(BackendPair row)
        {
            dated.Add(new(BackendRange.RevisionOf(row)));
            if ((unreserved += row.Value.Length) < ReservationBytes)
                return row;
            space.Add(scratch.Reserve(unreserved));
            unreserved = 0;
            return row;
        }
    }

    /// <summary>Records this backup as the source of a resolved revision, and returns the revision.</summary>
    public ResolvedRevision WithSource(ResolvedRevision resolved)
    {
        resolved.Source = Source.Backup;
        resolved.Backup = BackupId;
        return resolved;
    }

    public void Dispose()
    {
        view.Dispose();
        engine.Dispose();
        Remove(directory, space);
    }

    /// <summary>
    /// Checks for cancellation on each row, because the client may disconnect before the restore finishes.
    /// </summary>
    static BackendPair ThrowIfCanceled(BackendPair pair, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return pair;
    }

    static void Remove(string directory, List<IDisposable> space)
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
        space.ForEach(reservation => reservation.Dispose());
    }
}
