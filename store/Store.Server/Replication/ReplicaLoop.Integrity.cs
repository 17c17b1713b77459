using System.Collections.Immutable;
using Store.Protocol.Etcdserverpb;
using Store.Raft;
using Store.State;
using Store.Storage;

namespace Store.Server;

/// <content>What the log says of members that have diverged from the others: told to the operator, and to
/// whoever reads this member's state.</content>
public sealed partial class ReplicaLoop
{
    /// <summary>Reading everything takes its time.</summary>
    static readonly TimeSpan ContentTimeout = TimeSpan.FromMinutes(10);

    /// <summary>Whoever needs a snapshot asks ten times a second.</summary>
    static readonly TimeSpan WithheldPause = TimeSpan.FromMinutes(1);

    ImmutableSortedSet<NodeId> diverged = [];
    CancellationTokenSource distrusted = new();

    /// <summary>Cancelled when this member's state has proved wrong: streams that tell of it must end. Another one
    /// afterwards: ask for each stream.</summary>
    internal CancellationToken Distrusted => Volatile.Read(ref distrusted).Token;

    /// <summary>
    /// At the leader: reads everything that members hold at the present revision and compares it (HashKV). The running
    /// hash tells whether members have applied the same; this finds what changed on a disk afterwards, behind the back
    /// of every checksum. A state that cannot be read has diverged, too.
    /// </summary>
    /// <returns>False if this member is not the leader, or loses its leadership meanwhile.</returns>
    internal Task<bool> CompareContentAsync(CancellationToken cancellationToken) =>
        DuringAsync(leadership, CompareContentAsLeaderAsync, cancellationToken);

    async Task<bool> CompareContentAsLeaderAsync(CancellationToken cancellationToken)
    {
        var (now, published) = (Status, View);
        if (now.Role != RaftRole.Leader)
            return false;
        var comparison = new StateComparison(published.Applied);
        var own = await HashAsync(published, published.Revision, cancellationToken);
        if (own.Error is not (StoreError.None or StoreError.StateDamaged))
            return false;
        comparison.Tell(now.Id, HashOf(own));
        var others = now.Config.Voters.Concat(now.Config.Learners).Where(member => member != now.Id).ToList();
        var answers = await Task.WhenAll(
            others.Select(member => HashKvOfAsync(member, published.Revision, cancellationToken))
        );
        for (var i = 0; i < others.Count; i++)
        {
            // Compacted in between: what is gone cannot be compared.
            if (
                answers[i] is { } told
                && (
                    told.Error == StoreError.StateDamaged
                    || (told.Error == StoreError.None && told.Compacted == own.Compacted)
                )
            )
                comparison.Tell(others[i], HashOf(told));
        }

        var verdict = comparison.Judge(now.Config);
        Log.ContentCompared(logger, published.Revision.Value, comparison.Count, verdict.Diverged.Count);
        if (verdict.Diverged.Count > 0)
            await AskAsync(replica =>
            {
                replica.ReportDiverged(verdict.Diverged);
                return true;
            });
        if (verdict.Undecidable)
            await ProposeAsync(
                new()
                {
                    Alarm = new() { Action = AlarmRequest.Types.AlarmAction.Activate, Alarm = AlarmType.Corrupt },
                },
                cancellationToken
            );
        return true;
    }

    /// <summary>Has the leader, wherever it is, compare what all members hold.</summary>
    /// <returns>Whether that was done.</returns>
    internal Task<bool> CompareContentAtLeaderAsync(CancellationToken cancellationToken)
    {
        var current = leadership;
        return DuringAsync(current, ended => CompareContentAtAsync(current.Leader, ended), cancellationToken);
    }

    async Task<bool> CompareContentAtAsync(NodeId leader, CancellationToken cancellationToken)
    {
        if (leader == Status.Id)
            return await CompareContentAsync(cancellationToken);
        if (leader.IsNone)
            return false;
        var answer = await network.AskAsync(
            leader,
            static question => question.WriteByte((byte)PeerQuestion.CompareContent),
            ContentTimeout,
            cancellationToken
        );
        return answer is { } reader && reader.Bool();
    }

    /// <summary>Of this member, once it has the revision.</summary>
    internal async Task<HashResult> HashKvAsync(Revision revision, CancellationToken cancellationToken)
    {
        var ready = await ReadIndexAsync(cancellationToken);
        if (ready != StoreError.None)
            return new() { Error = ready };
        return await HashAsync(View, revision, cancellationToken);
    }

    /// <summary>StateDamaged where the disk does not give back what was written.</summary>
    async Task<HashResult> HashAsync(StateView view, Revision revision, CancellationToken cancellationToken)
    {
        try
        {
            return await Task.Run(() => view.HashKv(revision), cancellationToken);
        }
        catch (StorageException e)
        {
            Log.StateDamaged(logger, e.Message);
            return new(StoreError.StateDamaged, 0, view.Compacted, revision, view.Revision);
        }
        catch (ObjectDisposedException)
        {
            // The member is stopping.
            return new() { Error = StoreError.Stopped };
        }
    }

    static ulong? HashOf(HashResult told) => told.Error == StoreError.None ? told.Hash : null;

    async Task<HashResult?> HashKvOfAsync(NodeId member, Revision revision, CancellationToken cancellationToken)
    {
        var answer = await network.AskAsync(
            member,
            question =>
            {
                question.WriteByte((byte)PeerQuestion.HashKv);
                question.WriteLong((ulong)revision.Value);
            },
            ContentTimeout,
            cancellationToken
        );
        if (answer is not { } reader)
            return null;
        try
        {
            return new(reader.Name<StoreError>(), (uint)reader.Long(), new((long)reader.Long()), revision, revision);
        }
        catch (InvalidDataException)
        {
            // A newer version may know errors that this one does not.
            return null;
        }
    }

    /// <summary>To a member that needs it, unless it may be the wrong one.</summary>
    void SendState(NodeId to)
    {
        if (!replica.IsStateInDoubt)
        {
            SendSnapshot(to);
            return;
        }
        replica.ReportSnapshot(to, LogIndex.Zero, delivered: false);
        if (withheld.MaySay())
            Log.SnapshotWithheld(logger, to.ToString());
    }

    void FollowVerdicts(StateView published)
    {
        var now = published.Cluster.Diverged;
        if (ReferenceEquals(now, diverged))
            return;
        var (found, healed) = (now.Except(diverged), diverged.Except(now));
        diverged = now;
        foreach (var member in found)
        {
            if (member != status.Id)
                Log.PeerDiverged(logger, member.ToString(), published.Applied.Value);
            else
                Distrust(published);
        }

        foreach (var member in healed)
            Log.MemberConverged(logger, member.ToString(), published.Applied.Value);
    }

    void Distrust(StateView published)
    {
        Log.Diverged(logger, status.Id.ToString(), published.Applied.Value);
        var ended = Interlocked.Exchange(ref distrusted, new());
        // On the pool: what ends is not the loop's work. The source is left to the collector, streams may still hold
        // its token.
        _ = ended.CancelAsync();
    }
}
