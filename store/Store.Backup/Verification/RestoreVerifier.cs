using System.Diagnostics;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Restore;
using Store.Backup.Scratch;
using Store.State.EtcdFormat;
using Store.Storage;
using Store.Storage.Engine;

namespace Store.Backup.Verification;

/// <summary>
/// Restores the latest backup from the backup target into a temporary storage engine. It then opens the restored state
/// and compares the hash of that state with the hash that the member reported for the same revision.
/// </summary>
public sealed class RestoreVerifier(BackupCatalog catalog, BackupReader reader, ScratchSpace scratch, TimeProvider time)
{
    /// <summary>Returns the member's lineage in a directory.</summary>
    public Func<string, Lineage> LineageIn { get; init; } = _ => Lineage.Unknown;

    public ScratchState State { get; init; } = ScratchState.Default;

    /// <summary>Runs a restore verification.</summary>
    /// <param name="reference">
    /// A manifest with the member's hash of a state that has been backed up. The hashes are compared at this
    /// manifest's revision, even if the latest backup ends at a different revision. The exception is when a later full
    /// backup lacks the history that the hash covers.
    /// </param>
    public async Task<VerificationResult> RunAsync(
        string cluster,
        Manifest? reference,
        CancellationToken cancellationToken
    )
    {
        var at = time.GetUtcNow();
        var started = Stopwatch.GetTimestamp();
        VerificationResult Result(long revision, bool hashCompared, string? problem) =>
            new(at, Stopwatch.GetElapsedTime(started), revision, hashCompared, problem, reader.Recipient is not null);

        var content = LineageIn(cluster).Past(await catalog.ReadAsync(cluster, cancellationToken));
        if (RecoveryPlan.Newest(content.Backups) is not { } plan)
            return Result(
                0,
                hashCompared: false,
                "no restorable full backup exists" + (content.UnusableSummary is [var first, ..] ? $": {first}" : "")
            );
        var end = plan.Chain[^1];
        var compared =
            end.KvHash is not null ? end
            : reference is { KvHash: not null }
            && reference.History == end.History
            && reference.Compacted >= plan.Chain[0].Compacted
            && reference.To <= plan.Until
                ? reference
            : null;
        // The storage engine can block on a failing disk, which must not keep the agent from stopping.
        var problem = await FindProblemAsync(plan, compared, cancellationToken).WaitAsync(cancellationToken);
        return Result(plan.Until, compared is not null, problem);
    }

    async Task<string?> FindProblemAsync(RecoveryPlan plan, Manifest? compared, CancellationToken cancellationToken)
    {
        var directory = scratch.PathOf($"verification-{plan.Chain[^1].Id}");
        try
        {
            var cache = new PartCache(Path.Combine(directory, "parts"), keepsAll: false);
            using var space = scratch.Reserve(
                plan.Chain.Sum(backup => backup.PlainBytes) + cache.MissingBytes(plan.Chain)
            );
            using var unpacked = await UnpackedBackups.OpenAsync(
                plan,
                reader with
                {
                    Cache = cache,
                },
                scratch,
                cancellationToken
            );
            return await Task.Factory.StartNew(
                () => Restore(unpacked, Path.Combine(directory, "data"), compared, cancellationToken),
                cancellationToken,
                TaskCreationOptions.LongRunning,
                TaskScheduler.Default
            );
        }
        catch (Exception e) when (e is BackupException { Failure: BackupFailure.Damaged } or BackendFormatException)
        {
            return e.Message;
        }
        catch (StorageException e)
        {
            throw new BackupException(
                BackupFailure.Full,
                $"cannot write the restored database to --scratch-dir: {e.Message}",
                e
            );
        }
        finally
        {
            if (Directory.Exists(directory))
                Directory.Delete(directory, recursive: true);
        }
    }

    string? Restore(UnpackedBackups unpacked, string directory, Manifest? compared, CancellationToken cancellationToken)
    {
        // A data directory would also allocate WAL segments, for which no scratch space is reserved.
        using var engine = RocksEngine.Open(directory, new());
        // The hash depends on the compacted revision, which may have risen since the member computed the hash.
        var backend = compared is null ? unpacked.Backend : unpacked.CompactedAt(compared.Compacted);
        State.Restore(
            bucket => ReadBackups(backend.Read(bucket), cancellationToken),
            new(BumpRevision: 0, MarkCompacted: false) { FormerLeases = backend.FormerLeases },
            engine
        );
        var view = State.Open(engine);
        if (view.Revision.Value != unpacked.Plan.Until)
            return $"the restored database is at revision {view.Revision} instead of {unpacked.Plan.Until}";
        if (compared is null)
            return null;
        var hash = view.HashKv(new(compared.To)).Hash;
        return hash == compared.KvHash
            ? null
            : $"the restored database has hash {hash} at revision {compared.To}, but the member reported"
                + $" {compared.KvHash}";
    }

    /// <summary>
    /// Enumerates the rows and reports read errors as damaged backups. Any other storage error is attributed to the
    /// scratch disk.
    /// </summary>
    static IEnumerable<BackendPair> ReadBackups(IEnumerable<BackendPair> pairs, CancellationToken cancellationToken)
    {
        using var each = pairs.GetEnumerator();
        while (HasNext(each))
        {
            // Restoring a large backup takes minutes, and the agent may be stopped during that time.
            cancellationToken.ThrowIfCancellationRequested();
            yield return each.Current;
        }
    }

    static bool HasNext(IEnumerator<BackendPair> pairs)
    {
        try
        {
            return pairs.MoveNext();
        }
        catch (StorageException e)
        {
            throw new BackupException(BackupFailure.Damaged, e.Message, e);
        }
    }
}
