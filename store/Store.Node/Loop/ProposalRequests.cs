using Google.Protobuf;
using Store.Node.Configuration;
using Store.Node.Memory;
using Store.Protocol.Replicated;
using Store.Raft;
using Store.Raft.Log;
using Store.State;
using Store.State.Commands;
using Store.State.Leases;
using Store.State.Replicas;
using Store.State.Tenants;

namespace Store.Node.Loop;

/// <summary>
/// Passes proposals from their callers to the replica, and the replies back. The asynchronous methods and
/// <see cref="NextRequestId"/> are thread-safe. All other methods run on the replica thread.
/// </summary>
sealed class ProposalRequests(Replica replica, LoopInbox inbox, PublishedView view, NodeOptions options)
{
    readonly Dictionary<ulong, Proposal> waiting = [];
    ulong lastRequestId = FirstRequestId(replica.Status.Id);

    public ulong NextRequestId() => Interlocked.Increment(ref lastRequestId);

    /// <inheritdoc cref="INode.ProposeAsync"/>
    public Task<Reply> ProposeAsync(Command command, IProposalTimings? timings)
    {
        var id = NextRequestId();
        if (CommandTable.CheckProposal(view.Current, command) is not StoreError.None and var rejection)
            return Task.FromResult(Failure(id, rejection));
        command.RequestId = id;
        replica.State.PrepareProposal(command, new LeaseId(Random.Shared.NextInt64(1, long.MaxValue)));
        // Encode on the caller's thread, because the replica thread is the throughput bottleneck.
        var size = command.CalculateSize();
        if (size > options.MaxRequestBytes + (command.Tenant?.Batch is null ? 0 : TenantBatcher.OverheadBytes))
            return Task.FromResult(Failure(id, StoreError.RequestTooLarge));
        var bytes = EntryMemory.Allocate(size);
        command.WriteTo(bytes.Span);
        var proposal = new Proposal(timings);
        return inbox.TryPropose(id, bytes, proposal)
            ? proposal.Task
            : Task.FromResult(Failure(id, inbox.IsStopping ? StoreError.Stopped : StoreError.TooManyRequests));
    }

    /// <summary>Starts an operation on the replica thread and waits for the reply with the given request ID.</summary>
    public async Task<Reply> RequestAsync(ulong id, Action<Replica> start, CancellationToken cancellationToken)
    {
        var proposal = new Proposal(timings: null);
        var posted = inbox.Post(target =>
        {
            if (TryRegister(id, proposal))
                start(target);
        });
        return posted ? await proposal.Task.WaitAsync(cancellationToken) : Failure(id, StoreError.Stopped);
    }

    public void Start(LoopInbox.Batch batch)
    {
        foreach (var (id, command, proposal) in batch.Proposals)
        {
            if (TryRegister(id, proposal))
                replica.Propose(id, command);
        }
    }

    /// <summary>Associates the waiting proposals with the log write that contains their entries.</summary>
    public void RecordWrite(IReadOnlyList<Entry> entries, LogWrite write)
    {
        if (waiting.Count == 0)
            return;
        for (var i = 0; i < entries.Count; i++)
        {
            if (waiting.TryGetValue(LoggedCommand.RequestIdOf(entries[i]), out var proposal))
                proposal.Timings?.Write = write;
        }
    }

    /// <param name="applying">The timestamp at which the replica started applying the entries, if any.</param>
    /// <param name="applied">The timestamp at which it finished.</param>
    public void Complete(IReadOnlyList<Reply> replies, long applying, long applied)
    {
        for (var i = 0; i < replies.Count; i++)
        {
            var reply = replies[i];
            if (IsConsensusFailure(reply.Error))
                LoopMetrics.ProposalsFailed.Add();
            if (!waiting.Remove(reply.RequestId, out var proposal))
                continue;
            if (proposal.Timings is { } timings && reply.Result is not null)
            {
                timings.Applying = applying;
                timings.Applied = applied;
            }
            proposal.TrySetResult(reply);
        }
        LoopMetrics.ProposalsPending.Set(replica.PendingCount);
    }

    /// <summary>Fails the waiting proposals and those that the loop has not processed.</summary>
    public void Stop(LoopInbox.Batch unprocessed)
    {
        foreach (var (id, _, proposal) in unprocessed.Proposals)
            proposal.TrySetResult(Failure(id, StoreError.Stopped));
        foreach (var (id, proposal) in waiting)
            proposal.TrySetResult(Failure(id, StoreError.Stopped));
    }

    /// <summary>
    /// Registers a request, or fails it if its ID is in use. Peers choose the IDs of the membership changes that they
    /// forward, so a peer can repeat an ID or guess one of this member's.
    /// </summary>
    bool TryRegister(ulong id, Proposal proposal)
    {
        if (waiting.TryAdd(id, proposal))
            return true;
        proposal.TrySetResult(Failure(id, StoreError.TooManyRequests));
        return false;
    }

    static bool IsConsensusFailure(StoreError error) =>
        error
            is StoreError.Timeout
                or StoreError.TimeoutDueToLeaderFail
                or StoreError.TimeoutDueToConnectionLost
                or StoreError.NoLeader;

    static Reply Failure(ulong id, StoreError error) => new(id, error, Result: null);

    /// <summary>
    /// Returns the first request ID, which combines the member ID with a random value. A value derived from the wall
    /// clock could repeat after a restart, and an old log entry would then complete a new request.
    /// </summary>
    static ulong FirstRequestId(NodeId id) => (id.Value << 48) | (ulong)Random.Shared.NextInt64(1L << 47);
}
