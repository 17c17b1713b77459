using Store.Node.Peers;
using Store.Node.Persistence;
using Store.Raft;
using Store.State;

namespace Store.Node.Replication;

/// <summary>
/// What waits for the loop's next turn. Many threads put in, the loop takes everything at once: one lock each way, one
/// wake-up for whatever arrives while the loop works. Requests of clients are bounded; what the replica itself needs to
/// go on (messages, acknowledgements of the disk) always fits, because Raft bounds it.
/// </summary>
/// <param name="requestBytesMax">Of all proposals together. The last one may go beyond it.</param>
sealed class LoopInbox(int requestsMax, long requestBytesMax)
{
    readonly Lock gate = new();
    readonly FutexEvent wakeup = new();
    Batch filling = new();
    Batch spare = new();

    /// <summary>1 while the loop sleeps, or is about to.</summary>
    int waiting;
    bool readsHeld;
    bool stopped;

    /// <summary>False: too many requests wait already, or the loop has ended.</summary>
    public bool TryPropose(ulong requestId, ReadOnlyMemory<byte> command, Proposal answer)
    {
        lock (gate)
        {
            if (stopped || filling.Proposals.Count >= requestsMax || filling.ProposalBytes >= requestBytesMax)
                return false;
            filling.Proposals.Add((requestId, command, answer));
            filling.ProposalBytes += command.Length;
        }
        Wake();
        return true;
    }

    /// <summary>Joins the reads that the next turn asks for together.</summary>
    public Task<StoreError> Read()
    {
        Task<StoreError> read;
        lock (gate)
        {
            if (stopped)
                return Task.FromResult(StoreError.Stopped);
            if (filling.Read is not null)
                return filling.Read.Task;
            read = (filling.Read = new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            if (readsHeld)
                return read;
        }
        Wake();
        return read;
    }

    public void Renew(PendingRenewal renewal)
    {
        lock (gate)
        {
            if (stopped)
                renewal.Answer.SetResult(new(StoreError.Stopped));
            else
                filling.Renewals.Add(renewal);
        }
        Wake();
    }

    public void Receive(IReadOnlyList<Message> messages)
    {
        lock (gate)
            filling.Messages.AddRange(messages);
        Wake();
    }

    public void Persisted(LogSync sync)
    {
        lock (gate)
            filling.Syncs.Add(sync);
        Wake();
    }

    /// <summary>Runs on the loop's thread. Whatever must not get lost when the loop has ended checks the
    /// answer.</summary>
    public bool Post(Action<Replica> action)
    {
        lock (gate)
        {
            if (stopped)
                return false;
            filling.Actions.Add(action);
        }
        Wake();
        return true;
    }

    /// <summary>Everything that has arrived, waiting for something up to the time given. The batch is good until the
    /// next call.</summary>
    /// <param name="wait">How long at most.</param>
    /// <param name="holdsReads">A read alone is no reason to end the wait: it comes along with whatever does.</param>
    public Batch Take(TimeSpan wait, bool holdsReads)
    {
        spare.Clear();
        lock (gate)
        {
            readsHeld = holdsReads;
            if (!(holdsReads ? filling.IsEmptyButForReads : filling.IsEmpty) || wait <= TimeSpan.Zero)
                return Swap();
            waiting = 1;
        }
        wakeup.Wait(wait);
        lock (gate)
        {
            waiting = 0;
            return Swap();
        }
    }

    /// <summary>From here on nothing is taken in; what was is handed out once more.</summary>
    public Batch Stop()
    {
        lock (gate)
        {
            stopped = true;
            return filling;
        }
    }

    Batch Swap()
    {
        (filling, spare) = (spare, filling);
        return spare;
    }

    void Wake()
    {
        if (Interlocked.Exchange(ref waiting, 0) == 1)
            wakeup.Set();
    }

    internal sealed class Batch
    {
        public List<(ulong RequestId, ReadOnlyMemory<byte> Command, Proposal Answer)> Proposals { get; } = [];
        public long ProposalBytes { get; set; }
        public List<PendingRenewal> Renewals { get; } = [];
        public List<Message> Messages { get; } = [];
        public List<Action<Replica>> Actions { get; } = [];
        public TaskCompletionSource<StoreError>? Read { get; set; }

        public List<LogSync> Syncs { get; } = [];

        public bool IsEmpty => IsEmptyButForReads && Read is null;

        public bool IsEmptyButForReads =>
            Proposals.Count == 0
            && Messages.Count == 0
            && Syncs.Count == 0
            && Actions.Count == 0
            && Renewals.Count == 0;

        public void Clear()
        {
            Proposals.Clear();
            ProposalBytes = 0;
            Renewals.Clear();
            Messages.Clear();
            Actions.Clear();
            Read = null;
            Syncs.Clear();
        }
    }
}

readonly record struct PendingRenewal(LeaseId Id, TaskCompletionSource<PeerRpcResponse> Answer);
