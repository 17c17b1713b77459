namespace Operator.Tests;

/// <summary>The exception that simulates a crash of the operator process.</summary>
sealed class OperatorCrash(string at) : Exception($"the operator crashed at {at}");

/// <summary>
/// Records every write that operators send to Kubernetes and to the store, in order, and injects a crash at a chosen
/// write.
/// </summary>
sealed class WriteLog
{
    readonly List<string> writes = [];

    public IReadOnlyList<string> Writes => writes;

    /// <summary>
    /// The index of the write at which the operator crashes. If <c>Before</c> is <c>true</c>, the crash occurs before
    /// the write takes effect. Otherwise, the write takes effect but its response is lost.
    /// </summary>
    public (int Write, bool Before)? CrashAt { get; set; }

    /// <summary>Whether the process has crashed. All further writes fail until the simulation restarts it.</summary>
    public bool Crashed { get; set; }

    /// <summary>
    /// A callback that runs before each write takes effect. The callback returns an action that runs after the write.
    /// </summary>
    public Func<string, Action>? Watcher { get; set; }

    public T Write<T>(string write, Func<T> effect)
    {
        if (Crashed)
            throw new OperatorCrash(write);
        var index = writes.Count;
        writes.Add(write);
        if (CrashAt == (index, true))
            throw Crash(write);
        T response;
        var watched = Watcher?.Invoke(write);
        try
        {
            response = effect();
            watched?.Invoke();
        }
        catch when (CrashAt == (index, false))
        {
            // The write was rejected, and the process crashes before it receives the response.
            throw Crash(write);
        }
        return CrashAt == (index, false) ? throw Crash(write) : response;
    }

    OperatorCrash Crash(string write)
    {
        Crashed = true;
        return new(write);
    }
}
