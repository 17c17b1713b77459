using Store.Node.Peers;
using Store.Node.Persistence;
using Store.Raft.Messages;
using Store.State;
using Store.State.Leases;
using Store.State.Replicas;

namespace Store.Node.Loop;

/// <summary>
/// Queues work for the next iteration of the replica loop. Many threads enqueue work, and the loop dequeues all of it
/// at once. Each operation acquires the lock once, and a whole batch needs only one wake-up. The number of queued
/// client requests is limited. Peer messages and disk acknowledgments are always accepted, because the replica needs
/// them to make progress and Raft already limits their volume.
/// </summary>
/// <param name="maxRequestBytes">
/// The limit on the total size of queued proposals. The last accepted proposal may exceed the limit.
/// </param>
sealed class LoopInbox(int maxRequests, long maxRequestBytes)
{
    readonly Lock gate = new();
    readonly FutexEvent wakeup = new();
    Batch filling = new();
    Batch spare = new();

    /// <summary>Set to 1 while the loop is sleeping or about to sleep.</summary>
    int waiting;
    bool readsDeferred;
    bool stopped;
    volatile bool isStopping;

    /// <summary>Whether the loop must exit after its current iteration.</summary>
    public bool IsStopping => isStopping;

    /// <summary>Queues a proposal. Returns <c>false</c> if the queue is full or the loop has stopped.</summary>
    public bool TryPropose(ulong requestId, ReadOnlyMemory<byte> command, Proposal completion)
    {
        lock (gate)
        {
            if (stopped || filling.Proposals.Count >= maxRequests || filling.ProposalBytes >= maxRequestBytes)
                return false;
            filling.Proposals.Add((requestId, command, completion));
            filling.ProposalBytes += command.Length;
        }
        Wake();
        return true;
    }

    /// <summary>Adds a read to the batch that shares the ReadIndex request of the next iteration.</summary>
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
            if (readsDeferred)
                return read;
        }
        Wake();
        return read;
    }

    public Task<PeerRpcResponse> Renew(LeaseId id)
    {
        var completion = new TaskCompletionSource<PeerRpcResponse>(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (gate)
        {
            if (stopped)
                completion.SetResult(new PeerRpcResponse(StoreError.Stopped));
            else
                filling.Renewals.Add(new PendingRenewal(id, completion));
        }
        Wake();
        return completion.Task;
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

    /// <summary>
    /// Queues an action to run on the replica thread. Returns <c>false</c> if the loop has stopped, in which case the
    /// action never runs.
    /// </summary>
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

    /// <summary>Runs a query on the replica thread. Use this method only for infrequent queries.</summary>
    public Task<T> QueryAsync<T>(Func<Replica, T> query)
    {
        var completion = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        var posted = Post(replica =>
        {
            try
            {
                completion.SetResult(query(replica));
            }
            catch (Exception e)
            {
                completion.SetException(e);
                throw;
            }
        });
        if (!posted)
            completion.SetException(new OperationCanceledException("the member has stopped"));
        return completion.Task;
    }

    /// <summary>
    /// Dequeues all pending work, or waits if no work is pending. The returned batch is valid until the next call.
    /// </summary>
    /// <param name="wait">The maximum time to wait.</param>
    /// <param name="deferReads">
    /// Whether to keep waiting if the only pending work is read requests. Those requests are then returned with the
    /// next batch.
    /// </param>
    public Batch Take(TimeSpan wait, bool deferReads)
    {
        spare.Clear();
        lock (gate)
        {
            readsDeferred = deferReads;
            if (!(deferReads ? filling.IsEmptyExceptReads : filling.IsEmpty) || wait <= TimeSpan.Zero)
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

    /// <summary>Sets <see cref="IsStopping"/> and wakes the loop.</summary>
    public void BeginStop()
    {
        isStopping = true;
        Post(static _ => { });
    }

    /// <summary>Stops accepting work and returns the work that is still queued.</summary>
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
        public List<(ulong RequestId, ReadOnlyMemory<byte> Command, Proposal Completion)> Proposals { get; } = [];
        public long ProposalBytes { get; set; }
        public List<PendingRenewal> Renewals { get; } = [];
        public List<Message> Messages { get; } = [];
        public List<Action<Replica>> Actions { get; } = [];
        public TaskCompletionSource<StoreError>? Read { get; set; }

        public List<LogSync> Syncs { get; } = [];

        public bool IsEmpty => IsEmptyExceptReads && Read is null;

        public bool IsEmptyExceptReads =>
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

readonly record struct PendingRenewal(LeaseId Id, TaskCompletionSource<PeerRpcResponse> Completion);
