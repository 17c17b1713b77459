using System.Globalization;
using Store.Storage;

namespace Store.Backup.Loops;

/// <summary>
/// Lowers the scheduling priority of all agent threads below that of the member, which shares the same CPUs.
/// Compression and verification can wait a few milliseconds, but client writes cannot. Linux sets priorities per
/// thread, and a new thread inherits the priority of its creator. Lowering the priority of all existing threads
/// therefore also covers future threads. If the agent and the member run in separate containers, their CPU requests
/// determine the priority instead, because each container has its own cgroup.
/// </summary>
static class LowPriority
{
    /// <summary>
    /// The nice value. With this value, the agent gets one tenth as much time on a contended CPU as the member does.
    /// That is enough for backups to keep up on a host that is busy for hours.
    /// </summary>
    const int Niceness = 10;

    /// <summary>
    /// The directory that lists the threads of this process. It does not exist in a chroot without /proc.
    /// </summary>
    const string ThreadsDirectory = "/proc/self/task";

    /// <summary>The duration above which an incremental backup is either very large or starved of CPU time.</summary>
    static readonly TimeSpan SlowBackup = TimeSpan.FromSeconds(3);

    static int activeBoosts;

    /// <summary>Runs an incremental backup. Idle CPU time is sufficient as long as those finish quickly.</summary>
    public static async Task<T> RunAsync<T>(Func<Task<T>> backup, TimeProvider time)
    {
        var running = backup();
        await ((Task)running).WaitAsync(SlowBackup, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        // The policy is applied after each backup, because new threads may have been created.
        Apply(idle: running.IsCompletedSuccessfully);
        return await running;
    }

    /// <summary>
    /// Disables the idle scheduling policy until the returned object is disposed. Use this method while a client is
    /// waiting for a response.
    /// </summary>
    public static IDisposable Boost()
    {
        Interlocked.Increment(ref activeBoosts);
        Apply(idle: false);
        return new Scope();
    }

    /// <summary>
    /// Applies the low priority to all threads on a best-effort basis. If the call fails, the agent still works but
    /// competes more with the member for CPU time.
    /// </summary>
    /// <param name="idle">
    /// Whether to use the idle scheduling policy. With a low priority alone, a thread keeps the CPU for up to one
    /// scheduler tick (4 ms) after another thread wakes. A thread with the idle policy yields immediately but gets only
    /// spare CPU time, so the policy must be reverted on a busy host. Only root can revert the policy, so it is enabled
    /// only if the agent runs as root.
    /// </param>
    public static void Apply(bool idle)
    {
        idle &= Environment.IsPrivilegedProcess && Volatile.Read(ref activeBoosts) == 0;
        foreach (var directory in Directory.Exists(ThreadsDirectory) ? Directory.GetDirectories(ThreadsDirectory) : [])
        {
            var thread = int.Parse(Path.GetFileName(directory), CultureInfo.InvariantCulture);
            _ = LibC.SetPriority(LibC.PrioProcess, thread, Niceness);
            _ = LibC.SetPolicy(thread, idle ? LibC.SchedIdle : LibC.SchedOther, 0);
        }
    }

    sealed class Scope : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref activeBoosts);
    }
}
