using Store.Raft;
using Store.Storage;

namespace Store.Node.Persistence;

/// <summary>
/// The thread that owns the Raft log on disk. It takes whatever queued while the last sync ran, writes it with one
/// sync, and reports the newest sequence: so the loop never waits for the disk, and the disk is never idle while there
/// is something to write.
/// </summary>
sealed class LogWriter(WriteAheadLog log, Action<ulong> persisted, Action<Exception> failed) : IDisposable
{
    readonly Lock gate = new();
    readonly FutexEvent wakeup = new();
    Thread? thread;
    List<PersistRequest> queued = [];
    List<PersistRequest> writing = [];
    LogIndex? cutTo;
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

    public void Cut(LogIndex upTo)
    {
        lock (gate)
            cutTo = upTo;
        wakeup.Set();
    }

    /// <summary>Runs the operation on the writer's thread, between two writes. One caller at a time. The task does not
    /// complete if the writer has stopped.</summary>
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
            while (Take() is var (requests, cut) && (requests.Count > 0 || cut is not null))
            {
                if (requests.Count > 0)
                    Write(requests);
                if (cut is { } upTo)
                    log.Cut(upTo);
            }
        }
        catch (Exception e)
        {
            failed(e);
        }
    }

    /// <summary>Waits for work; nothing at all means stop, which comes after everything queued was written.</summary>
    (List<PersistRequest> Requests, LogIndex? Cut) Take()
    {
        while (true)
        {
            if (Volatile.Read(ref maintenance) is not null)
                Interlocked.Exchange(ref maintenance, null)!();
            lock (gate)
            {
                if (queued.Count > 0 || cutTo is not null || stopping)
                {
                    (queued, writing) = (writing, queued);
                    var cut = cutTo;
                    cutTo = null;
                    return (writing, cut);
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

    /// <summary>Writes what is queued, then ends. The log stays open: it is the caller's.</summary>
    public void Dispose()
    {
        lock (gate)
            stopping = true;
        wakeup.Set();
        if (thread is { IsAlive: true })
            thread.Join();
    }
}
