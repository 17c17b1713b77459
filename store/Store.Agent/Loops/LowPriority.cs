using System.Globalization;
using Store.Storage;

namespace Store.Agent.Loops;

/// <summary>
/// Has every thread of the agent stand back behind the member's, which share its processors: compressing and checking
/// can wait for a few milliseconds, a write cannot. Linux keeps this by thread, and a thread has its maker's: all that
/// are there are lowered, and those that come will be low. Between containers, where each is a group of its own, their
/// requests for processor time decide instead.
/// </summary>
static class LowPriority
{
    /// <summary>A tenth of the member's share while both want all of a processor: backups still keep up on a machine
    /// that is busy for hours.</summary>
    const int Niceness = 10;

    /// <summary>Missing in a chroot without /proc.</summary>
    const string Threads = "/proc/self/task";

    static int awaited;

    /// <summary>Until it is disposed of, somebody waits for an answer.</summary>
    public static IDisposable Boost()
    {
        Interlocked.Increment(ref awaited);
        Apply(idle: false);
        return new Scope();
    }

    /// <summary>Best effort: without it the agent works as well, at a higher price.</summary>
    /// <param name="idle">
    /// A low priority alone keeps a processor for up to a tick, 4 ms, when somebody else wakes. This leaves it at once,
    /// and gets only what nobody else wants: on a busy machine that may be nothing, and then it has to be taken back.
    /// Only root may do that, so nobody else begins it.
    /// </param>
    public static void Apply(bool idle)
    {
        idle &= Environment.IsPrivilegedProcess && Volatile.Read(ref awaited) == 0;
        foreach (var directory in Directory.Exists(Threads) ? Directory.GetDirectories(Threads) : [])
        {
            var thread = int.Parse(Path.GetFileName(directory), CultureInfo.InvariantCulture);
            _ = LibC.SetPriority(LibC.PriorityOfThread, thread, Niceness);
            _ = LibC.SetPolicy(thread, idle ? LibC.IdlePolicy : LibC.OrdinaryPolicy, 0);
        }
    }

    sealed class Scope : IDisposable
    {
        public void Dispose() => Interlocked.Decrement(ref awaited);
    }
}
