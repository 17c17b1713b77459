namespace Store.Node.Clocks;

/// <summary>
/// Runs a frequent check on a thread of its own. A timer callback wakes the timer thread twice and two thread pool
/// threads, which costs several times as much CPU time and dominates the CPU usage of an idle member.
/// </summary>
public static class PollingThread
{
    /// <summary>Calls <paramref name="poll"/> immediately, and then repeatedly until the token is canceled.</summary>
    /// <param name="poll">Performs the check and returns the time to wait before the next one. It may block.</param>
    /// <returns>A task that completes when the thread ends. It fails if <paramref name="poll"/> throws.</returns>
    public static Task RunAsync(string name, Func<TimeSpan> poll, CancellationToken stopping) =>
        Task.Factory.StartNew(
            () =>
            {
                Thread.CurrentThread.Name = name;
                while (!stopping.IsCancellationRequested)
                    stopping.WaitHandle.WaitOne(poll());
            },
            CancellationToken.None,
            TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously,
            TaskScheduler.Default
        );
}
