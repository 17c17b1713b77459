using System.Diagnostics;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Restore;
using Store.Agent.Scratch;
using Store.State;
using Store.Storage;

namespace Store.Agent.Verification;

/// <summary>
/// Restores the newest backup from the target into a temporary storage engine, opens it, and compares its hash with the
/// one that the member reported for that revision.
/// </summary>
public sealed class RestoreVerifier(BackupCatalog catalog, BackupReader reader, ScratchSpace scratch, TimeProvider time)
{
    /// <param name="reference">A backup with the member's hash, taken for this verification. Its revision is compared
    /// even if the newest backup ends elsewhere, unless a compaction came in between.</param>
    public async Task<VerificationResult> RunAsync(
        string cluster,
        Manifest? reference,
        CancellationToken cancellationToken
    )
    {
        var (at, started) = (time.GetUtcNow(), Stopwatch.GetTimestamp());
        VerificationResult Result(long revision, bool hashCompared, string? problem) =>
            new(at, Stopwatch.GetElapsedTime(started), revision, hashCompared, problem, reader.Recipient is not null);

        var content = await catalog.ReadAsync(cluster, cancellationToken);
        if (RecoveryPlan.Newest(content.Backups) is not { } plan)
            return Result(
                0,
                hashCompared: false,
                "there is no full backup that can be restored"
                    + (content.UnusableSummary is [var first, ..] ? $": {first}" : "")
            );
        var end = plan.Chain[^1];
        var compared =
            end.KvHash is not null ? end
            : reference is { KvHash: not null }
            && reference.History == end.History
            && reference.Compacted == end.Compacted
            && reference.To <= plan.Until
                ? reference
            : null;
        return Result(plan.Until, compared is not null, await FindProblemAsync(plan, compared, cancellationToken));
    }

    async Task<string?> FindProblemAsync(RecoveryPlan plan, Manifest? compared, CancellationToken cancellationToken)
    {
        var folder = scratch.PathOf($"drill-{plan.Chain[^1].Id}");
        try
        {
            using var unpacked = await UnpackedBackups.OpenAsync(plan, reader, scratch, cancellationToken);
            using var space = scratch.Take(plan.Chain.Sum(backup => backup.PlainBytes));
            return await Task.Run(() => Restore(unpacked, folder, compared, cancellationToken), cancellationToken);
        }
        catch (Exception e) when (e is BackupException { Failure: BackupFailure.Damaged } or BackendFormatException)
        {
            return e.Message;
        }
        catch (StorageException e)
        {
            throw new BackupException(
                BackupFailure.Full,
                $"the disk of --scratch-dir does not take a restored state: {e.Message}",
                e
            );
        }
        finally
        {
            if (Directory.Exists(folder))
                Directory.Delete(folder, recursive: true);
        }
    }

    static string? Restore(
        UnpackedBackups unpacked,
        string folder,
        Manifest? compared,
        CancellationToken cancellationToken
    )
    {
        using var data = DataDirectory.Open(folder, null);
        var storage = data.OpenStorage(new(1, new(1)), new(), new());
        using var engine = storage.Engine;
        using var log = storage.Log;
        var backend = unpacked.Backend;
        StateRestore.Run(
            bucket => ReadBackups(backend.Read(bucket), cancellationToken),
            new(BumpRevision: 0, MarkCompacted: false) { FormerLeases = backend.FormerLeases },
            engine
        );
        var view = StateMachine.Open(engine, new()).View;
        if (view.Revision.Value != unpacked.Plan.Until)
            return $"the restored state stands at revision {view.Revision}, not at {unpacked.Plan.Until}";
        if (compared is null)
            return null;
        var hash = view.HashKv(new(compared.To)).Hash;
        return hash == compared.KvHash
            ? null
            : $"the restored state has hash {hash} at revision {compared.To}, the member had {compared.KvHash}";
    }

    /// <summary>What cannot be read here is wrong with the backups. Whatever else the disk refuses is wrong with the
    /// disk.</summary>
    static IEnumerable<BackendPair> ReadBackups(IEnumerable<BackendPair> pairs, CancellationToken cancellationToken)
    {
        using var each = pairs.GetEnumerator();
        while (HasNext(each))
        {
            // A large one takes minutes, in which the agent may be told to stop.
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
