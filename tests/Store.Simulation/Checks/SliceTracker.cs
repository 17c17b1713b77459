using Store.Protocol.Replicated;
using Store.Raft.Log;
using Store.State;
using Store.State.Mvcc;
using Store.State.StateMachines;

namespace Store.Simulation;

/// <summary>The number of commands that were applied in slices, and of the events that interfered with them.</summary>
public sealed record SliceReport
{
    public int Deletions { get; internal set; }

    public int Transactions { get; internal set; }

    public int Revocations { get; internal set; }

    public int Expiries { get; internal set; }

    /// <summary>The restores that were both planned and written in slices.</summary>
    public int Restores { get; internal set; }

    /// <summary>The sliced commands of any kind that a tenant sent.</summary>
    public int OfTenants { get; internal set; }

    public int LockedCommands { get; internal set; }

    public int LockedReads { get; internal set; }

    /// <summary>The commands that took a revision while an earlier revision was incomplete.</summary>
    public int InterleavedWrites { get; internal set; }

    /// <summary>The restarts from a state in the middle of a sliced command.</summary>
    public int Restarts { get; internal set; }

    /// <summary>The installed snapshots that were taken in the middle of a sliced command.</summary>
    public int Snapshots { get; internal set; }

    /// <summary>The terms that began in the middle of a sliced command.</summary>
    public int LeaderChanges { get; internal set; }
}

/// <summary>
/// Determines at which log entry each command takes effect, so that the model can apply it in one step and needs no
/// locks. For this purpose, the tracker applies the committed log to a real state machine that suffers no faults. A
/// command that it finds locked must have no effect on any member, and every other command must have its full effect.
/// </summary>
sealed class SliceTracker(StateOptions options, SliceReport report)
{
    readonly StateMachine state = StateMachine.Open(new MemoryEngine(), options);
    Command? running;

    /// <summary>Whether the running command is a restore that has not taken effect yet.</summary>
    bool IsPlanning => state.IsSlicing && state.View.Incomplete is null;

    public StateMachine State => state;

    public bool IsSlicing => state.IsSlicing;

    public Revision Revision => state.View.Revision;

    /// <param name="command">The entry's command, or <c>null</c> if it has none.</param>
    public SliceStep Apply(Entry entry, Command? command)
    {
        var (before, wasPlanning, term) = (state.View, IsPlanning, state.AppliedTerm);
        var hadTickets = state.FirstTicket is not null;
        var error = state.Apply([entry], static _ => false) is [var result] ? result.Error : StoreError.None;
        if (running is not null && entry.Term != term)
            report.LeaderChanges++;
        if (before.Incomplete is not null && Revision > before.Revision)
            report.InterleavedWrites++;
        if (error == StoreError.KeysLocked)
            return Locked(entry, hadTickets);
        if (running is null && IsSlicing)
            Count(running = command!);
        var step = new SliceStep(
            Effective: wasPlanning && !IsPlanning ? running
                : IsPlanning && ReferenceEquals(command, running) ? null
                : command,
            Finished: IsSlicing ? null : running,
            LacksSpaceAt: error == StoreError.NoSpace ? before.Incomplete?.Revision : null,
            Error: error
        );
        if (step.Effective?.Restore is not null && state.View.Incomplete is not null)
            report.Restores++;
        running = IsSlicing ? running : null;
        return step;
    }

    SliceStep Locked(Entry entry, bool hadTickets)
    {
        if (running is null && !hadTickets)
            throw new SimulationFailureException($"entry {entry.Index} is locked, but no command is ahead of it");
        report.LockedCommands++;
        return new SliceStep(Effective: null, Error: StoreError.KeysLocked);
    }

    void Count(Command command)
    {
        report.Deletions += command.DeleteRange is null ? 0 : 1;
        report.Transactions += command.Txn is null ? 0 : 1;
        report.Revocations += command is { LeaseRevoke: not null, RequestId: not 0 } ? 1 : 0;
        report.Expiries += command is { LeaseRevoke: not null, RequestId: 0 } ? 1 : 0;
        report.OfTenants += state.View.Auth.TenantOf(command.Username) is null ? 0 : 1;
    }
}

/// <summary>What one log entry means for the model.</summary>
/// <param name="Effective">The command that takes effect, if any. A restore does so when its planning ends.</param>
/// <param name="Finished">The sliced command whose last slice the entry is, if any.</param>
/// <param name="LacksSpaceAt">The incomplete revision, if the command exceeded a quota while there was one.</param>
readonly record struct SliceStep(
    Command? Effective,
    Command? Finished = null,
    Revision? LacksSpaceAt = null,
    StoreError Error = StoreError.None
);
