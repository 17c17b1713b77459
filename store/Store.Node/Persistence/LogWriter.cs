using Store.Raft;
using Store.Raft.Hosting;
using Store.Storage.Wal;

namespace Store.Node.Persistence;

/// <summary>
/// Owns the on-disk Raft log and writes to it on a dedicated thread, using group commit. All requests that were queued
/// during the previous fsync are written together and share one fsync. The writer then reports the sequence number of
/// the last request as durable. The replica loop therefore never waits for the disk, and the disk is never idle while
/// writes are pending.
/// </summary>
sealed class LogWriter(WriteAheadLog log, Action<ulong> persisted, Action<Exception> failed) : IDisposable
{
    readonly Lock gate = new();
    readonly FutexEvent wakeup = new();
    Thread? thread;
    List<PersistRequest> queued = [];
    List<PersistRequest> writing = [];
    LogIndex? compactTo;
    Action? maintenance;
    bool stopping;

    public void Start()
    {
        thread = new(Run) { Name = "log writer", IsBackground = true };
        thread.Start();
    }

    public void Persist(PersistRequest request)
    {
        lock (gate)
            queued.Add(request);
        wakeup.Set();
    }

    public void Compact(LogIndex upTo)
    {
        lock (gate)
            compactTo = upTo;
        wakeup.Set();
    }

    /// <summary>
    /// Runs an operation on the writer thread between two writes. Only one operation may be pending at a time. The task
    /// never completes if the writer has stopped.
    /// </summary>
    public Task<T> RunAsync<T>(Func<WriteAheadLog, T> operation)
    {
        var task = new Task<T>(() => operation(log), TaskCreationOptions.RunContinuationsAsynchronously);
        Volatile.Write(ref maintenance, () => task.RunSynchronously(TaskScheduler.Default));
        wakeup.Set();
        return task;
    }

    void Run()
    {
        try
        {
            while (WaitForWork() is var (requests, compactIndex) && (requests.Count > 0 || compactIndex is not null))
            {
                if (requests.Count > 0)
                    Write(requests);
                if (compactIndex is { } upTo)
                    log.Compact(upTo);
            }
        }
        catch (Exception e)
        {
            failed(e);
        }
    }

    /// <summary>
    /// Waits for work. An empty result means that the writer is stopping and all queued requests have been written.
    /// </summary>
    (List<PersistRequest> Requests, LogIndex? Compact) WaitForWork()
    {
        while (true)
        {
            if (Volatile.Read(ref maintenance) is not null)
                Interlocked.Exchange(ref maintenance, null)!();
            lock (gate)
            {
                if (queued.Count > 0 || compactTo is not null || stopping)
                {
                    (queued, writing) = (writing, queued);
                    var compactIndex = compactTo;
                    compactTo = null;
                    return (writing, compactIndex);
                }
            }
            wakeup.Wait(TimeSpan.FromDays(1));
        }
    }

    void Write(List<PersistRequest> requests)
    {
        log.Persist(requests);
        var last = requests[^1].Sequence;
        requests.Clear();
        persisted(last);
    }

    /// <summary>
    /// Writes the queued requests and stops the thread. The log remains open because the caller owns it.
    /// </summary>
    public void Dispose()
    {
        lock (gate)
            stopping = true;
        wakeup.Set();
        if (thread is { IsAlive: true })
            thread.Join();
    }
}
