using Store.Protocol.Replicated;
using Store.Raft;

namespace Store.State.Replicas;

/// <summary>
/// Proposes the next slice after the previous one has been applied, so that a client write waits behind at most one.
/// The same entry discards the tickets if the first waiting command is not proposed again, as after its member crashed.
/// </summary>
sealed class SliceProposer(TickClock clock, LocalState state, LeaderProposer proposer)
{
    const long TicketTimeoutMilliseconds = 1_000;

    /// <summary>The index of the entry that this leader has in flight.</summary>
    LogIndex lastIndex;

    ulong? dueTicket;
    long ticketDeadline;

    public void Reset()
    {
        lastIndex = LogIndex.Zero;
        dueTicket = null;
    }

    public void ProposeIfDue()
    {
        var first = state.Machine.IsSlicing ? null : state.Machine.FirstTicket;
        if (first != dueTicket)
            ticketDeadline = clock.After(TicketTimeoutMilliseconds);
        dueTicket = first;
        var isNeeded = state.Machine.IsSlicing || (first is not null && clock.Now >= ticketDeadline);
        if (isNeeded && state.Applied >= lastIndex && proposer.TryPropose(new Command { NextSlice = new() }))
            lastIndex = proposer.LastIndex;
    }
}
