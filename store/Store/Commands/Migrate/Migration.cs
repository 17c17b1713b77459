using System.Diagnostics;
using Store.Config;
using Store.Node.Bootstrap;
using Store.State;
using Store.Storage;

namespace Store.Commands.Migrate;

/// <summary>
/// Migrates a running etcd to the first member of a new cluster:
/// 1. Copy etcd's snapshot, with every revision, lease and user.
/// 2. Follow etcd's watch from the snapshot's revision.
/// 3. On request, block writes in etcd, copy the rest, and compare the hashes.
/// 4. Finish the data directory; a member rejects it until then.
/// The migration restarts at step 1 if a compaction overtakes the watch, or if users may have changed. A failure before
/// step 4 leaves etcd unchanged. If the process is killed between steps 3 and 4, `etcdctl alarm disarm` unblocks etcd.
/// </summary>
/// <param name="switchOver">When it is time for 3.</param>
sealed class Migration(EtcdSource etcd, ServerOptions member, SwitchOver switchOver, Action<string> log)
{
    /// <summary>It may follow for days: what etcd gives up is given up here, too.</summary>
    const long RevisionsBetweenCompactions = 5_000;

    static readonly TimeSpan ThawTimeout = TimeSpan.FromSeconds(5);

    volatile WatchReplayer? copy;

    /// <summary>When etcd was told to take no more writes.</summary>
    long? frozen;

    /// <summary>What it is at, for whoever asks meanwhile.</summary>
    public MigrationStage Stage =>
        frozen is not null ? MigrationStage.SwitchingOver
        : copy is null ? MigrationStage.Copying
        : MigrationStage.Following;

    /// <summary>Up to where the copy is; null while it is being made.</summary>
    public long? Revision => copy?.Revision;

    /// <summary>Of the etcd; zero until it has answered.</summary>
    public ulong Cluster { get; private set; }

    /// <summary>Why it copies once more; null the first time.</summary>
    public string? RestartReason { get; private set; }

    public async Task RunAsync(CancellationToken stopping)
    {
        try
        {
            while (!await TryAsync(stopping)) { }
        }
        catch when (frozen is not null)
        {
            await ThawAsync();
            throw;
        }
    }

    async Task ThawAsync()
    {
        using var cancellation = new CancellationTokenSource(ThawTimeout);
        try
        {
            await etcd.FreezeAsync(false, cancellation.Token);
            log("etcd takes writes again");
        }
        catch (Exception e) when (e is OperationCanceledException or MigrationException)
        {
            log("etcd does not answer, and still takes no writes: `etcdctl alarm disarm` lets it go on");
        }
    }

    /// <summary>False when the copy has to be made anew.</summary>
    async Task<bool> TryAsync(CancellationToken stopping)
    {
        copy = null;
        await etcd.RequireVersionAsync(stopping);
        var users = await etcd.UsersRevisionAsync(stopping);
        // Where etcd does not tell of changes, the last copy is made while nobody writes.
        var mayMissUsers = users is null && frozen is null;
        using var draft = await CopyAsync(stopping);
        var history = new WatchReplayer(draft.State, lease => etcd.LeaseSecondsAsync(lease, stopping));
        copy = history;
        if (frozen is null)
        {
            if (!await WaitAsync(history, stopping))
                return false;
            frozen = Stopwatch.GetTimestamp();
            await etcd.FreezeAsync(true, stopping);
            log("etcd takes no more writes");
        }
        if (!await FollowAsync(history, (await etcd.NewestAsync(stopping)).Revision, stopping))
            return false;
        if (await etcd.UsersRevisionAsync(stopping) != users)
        {
            log(RestartReason = "users or roles were changed since the copy: copying anew");
            return false;
        }
        if (mayMissUsers && (!draft.State.View.Auth.Users.IsEmpty || await etcd.HasUsersAsync(stopping)))
        {
            log(RestartReason = "this etcd does not tell whether users were changed since the copy: copying anew");
            return false;
        }
        await history.TakeLeasesAsync(await etcd.LeasesAsync(stopping));
        var hash = await CompareAsync(draft.State, history, stopping);
        draft.Finish();
        log(
            $"both hold the same after {Stopwatch.GetElapsedTime(frozen.Value).TotalSeconds:0.0} s:"
                + $" revision {history.Revision}, hash {hash}"
        );
        return true;
    }

    async Task<StagedDataDirectory> CopyAsync(CancellationToken stopping)
    {
        (Cluster, _) = await etcd.NewestAsync(stopping);
        var (clusterId, self, members) = InitialMembership.Of(member);
        // What an interrupted one has left.
        if (SnapshotRestore.IsDone(member.DataDirectory, member.WalDirectory, new(clusterId, self)))
            throw new MigrationException(
                $"{member.DataDirectory} holds this member already: start it, or give another --data-dir"
            );
        SnapshotRestore.RequireEmpty(member.DataDirectory, "data-dir");
        if (member.WalDirectory is not null)
            SnapshotRestore.RequireEmpty(member.WalDirectory, "wal-dir");
        var file = Path.TrimEndingDirectorySeparator(Path.GetFullPath(member.DataDirectory)) + ".etcd-snapshot";
        try
        {
            await etcd.SaveAsync(file, stopping);
            using var snapshot = SnapshotArchive.Open(file, HashCheck.Required);
            var first = InitialMembership.Entries(members);
            var draft = StagedDataDirectory.Make(
                snapshot.Read,
                member.DataDirectory,
                member.WalDirectory,
                new(clusterId, self),
                // It begins alone and others join it, whomever the flags of its first start name: it has voted already.
                first with
                {
                    HardState = first.HardState!.Value with { VotedFor = self },
                },
                new(BumpRevision: 0, MarkCompacted: false)
            );
            log(
                $"copied etcd's cluster {Cluster:x} at revision {draft.Restored.Revision}:"
                    + $" {draft.State.View.KeyCount} keys, {draft.Restored.Leases} leases"
            );
            return draft;
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <summary>False when the copy has to be made anew.</summary>
    async Task<bool> WaitAsync(WatchReplayer history, CancellationToken stopping)
    {
        if (!await FollowAsync(history, (await etcd.NewestAsync(stopping)).Revision, stopping))
            return false;
        using var cancellation = CancellationTokenSource.CreateLinkedTokenSource(stopping);
        var requested = switchOver.Requested(cancellation.Token);
        var next = requested.IsCompleted ? "" : $", and following; {switchOver.Instructions}";
        log($"caught up at revision {history.Revision}{next}");
        var following = FollowAsync(history, long.MaxValue, cancellation.Token);
        var isRequested = await Task.WhenAny(following, requested) == requested;
        await cancellation.CancelAsync();
        var isCurrent = true;
        try
        {
            isCurrent = await following;
        }
        catch (OperationCanceledException) when (isRequested && !stopping.IsCancellationRequested)
        {
            // It ends because it is time to switch over.
        }
        // Unless the waiting itself has failed: then nobody has said so.
        if (isRequested)
            await requested;
        return isCurrent;
    }

    /// <summary>False when a compaction has overtaken it.</summary>
    async Task<bool> FollowAsync(WatchReplayer history, long until, CancellationToken cancellation)
    {
        var askedAt = history.Revision;
        while (history.Revision < until)
        {
            await foreach (var response in etcd.WatchAsync(history.Revision + 1, cancellation))
            {
                if (response.Header.ClusterId != Cluster)
                    throw new MigrationException(
                        $"another cluster answers now, {response.Header.ClusterId:x} and not {Cluster:x}; begin anew"
                    );
                if (response.Canceled && response.CompactRevision > history.Revision)
                {
                    log(
                        RestartReason =
                            $"etcd has compacted up to revision {response.CompactRevision} meanwhile: copying"
                            + " anew. Should it go on so, have etcd compact less often until it is moved"
                    );
                    return false;
                }
                if (response.Canceled)
                    throw new MigrationException($"etcd ends the watch: {response.CancelReason}");
                await history.TakeAsync(response.Events);
                if (history.Revision >= askedAt + RevisionsBetweenCompactions)
                {
                    askedAt = history.Revision;
                    history.Compact(await etcd.CompactedAsync(cancellation));
                }
                if (history.Revision >= until)
                    break;
            }
        }
        return true;
    }

    async Task<uint> CompareAsync(StateMachine state, WatchReplayer history, CancellationToken stopping)
    {
        var theirs = await etcd.HashAsync(history.Revision, stopping);
        history.Compact(theirs.CompactRevision);
        var ours = state.View.HashKv(new(history.Revision));
        return ours.Hash == theirs.Hash && ours.Compacted.Value == theirs.CompactRevision
            ? ours.Hash
            : throw new MigrationException(
                $"the copy differs from etcd at revision {history.Revision}: hash {ours.Hash} and not"
                    + $" {theirs.Hash}, compacted up to {ours.Compacted} and {theirs.CompactRevision}; begin anew"
            );
    }
}

enum MigrationStage
{
    Copying,
    Following,
    SwitchingOver,
}

/// <param name="Requested">Completes when the user requests the switchover.</param>
/// <param name="Instructions">Tells the user how to request it.</param>
sealed record SwitchOver(Func<CancellationToken, Task> Requested, string Instructions);
