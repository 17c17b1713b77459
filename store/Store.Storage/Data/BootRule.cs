using Store.Protocol;
using Store.Raft;
using Store.Raft.Hosting;
using Store.Raft.Log;
using Store.Raft.Membership;
using Store.Storage.Snapshots;
using Store.Storage.Wal;

namespace Store.Storage.Data;

/// <summary>
/// The initial state for the Raft core, and an optional repair that must be written to the WAL first.
/// </summary>
public sealed record BootDecision(RaftStart Start, PersistRequest? Repair);

/// <summary>
/// Reconciles the log and the state after a crash at any point. The two become durable independently. The state is
/// flushed some time after the log, and the log is truncated only up to the flushed state. A received snapshot is first
/// made durable as a directory, and then the log is reset and the state is replaced, in either order.
/// <code>
///   a = applied index of the state
///   s = start index of the log
///   l = last index of the log
///   i = index of the snapshot that the state came from (0 if none)
///
///   a in [s, l], same term at a
///       Normal case: the state lags the log by its unflushed entries. Replay the log from a + 1.
///   a in [s, l], different term at a
///       a = i: a snapshot was installed, but the log still has the entries it replaced. Reset the log to a.
///       else:  fail, because the log and the state have different histories.
///   a > l
///       a = i: a snapshot was installed, but the log was not reset yet. Reset the log to a.
///       else:  fail, because the log has lost its tail. (The state contains only entries synced to the log.)
///   a &lt; s
///       If a complete received snapshot for s exists, it is activated before the state is opened, so a = s.
///       else:  fail, because the entries between the state and the log are missing.
/// </code>
/// A crash after each step of a snapshot installation is handled as follows:
/// 1. The directory is complete and synced. Nothing references it yet, so it is removed at startup.
/// 2. The log has been reset to the snapshot. The directory is activated at startup.
/// 3. The directory is active, so a = s. If steps 2 and 3 are swapped, a > l or the term at a differs.
/// </summary>
public static class BootRule
{
    /// <summary>Determines how to start from the given log and state.</summary>
    /// <param name="config">The state machine's membership configuration as of <paramref name="applied"/>.</param>
    public static BootDecision Decide(
        WalContent log,
        LogIndex applied,
        Term appliedTerm,
        MembershipConfig config,
        InstalledSnapshot? installed
    )
    {
        var start = log.Start;
        var end = log.Entries is [.., var last] ? last.Index : start.Index;
        if (applied < start.Index)
            throw Mismatch(
                $"the WAL starts after entry {start.Index}, but the database ends at entry {applied}; the entries in"
                    + $" between are lost"
            );
        if (applied > end)
        {
            if (installed?.Index != applied)
                throw Mismatch(
                    $"the WAL ends at entry {end}, but the database contains entry {applied}; the WAL has lost entries"
                        + $" that this member acknowledged"
                );
            return ResetLogTo(applied, appliedTerm, config, log.HardState);
        }
        if (TermAt(log, applied) != appliedTerm)
        {
            if (installed?.Index != applied)
                throw Mismatch(
                    $"the database has term {appliedTerm} at entry {applied}, but the WAL has term"
                        + $" {TermAt(log, applied)}"
                );
            return ResetLogTo(applied, appliedTerm, config, log.HardState);
        }
        // Use the membership configuration from the state machine, because the log does not record which membership
        // changes were rejected.
        return new(new(log.HardState, start, log.Entries, applied, applied == LogIndex.Zero ? null : config), null);
    }

    static BootDecision ResetLogTo(LogIndex index, Term term, MembershipConfig config, HardState state)
    {
        var point = new SnapshotMetadata(index, term, config);
        // If the snapshot's term is newer than the term in the WAL, this member cannot have voted in that term, because
        // a vote is synced to the WAL before it is sent.
        var raised =
            state.Term < term ? new(term, NodeId.None, index, state.Recovering) : state with { Commit = index };
        return new(new(raised, point, [], index), new(0, raised, [], point));
    }

    static Term TermAt(WalContent log, LogIndex index) =>
        index == log.Start.Index ? log.Start.Term : log.Entries[(int)(index.Value - log.Start.Index.Value - 1)].Term;

    static StorageException Mismatch(string reason) =>
        new(ExitCode.DataCorrupt, $"this member's WAL and database do not match: {reason}");
}
