using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.State.Mvcc;
using Store.State.StateMachines;
using Store.State.Views;

namespace Store.Backup.Scratch;

/// <summary>
/// Restores and opens a temporary state in an agent. Its key index is outside the garbage collector's heap, so the
/// runtime's limit does not keep it from exceeding the container's.
/// </summary>
/// <param name="maxBytes">The limit for the key index.</param>
public sealed class ScratchState(long maxBytes)
{
    /// <summary>Allows half of a container's memory, of which the runtime reports three quarters.</summary>
    public static ScratchState Default { get; } = new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 3 * 2);

    public void Restore(Func<string, IEnumerable<BackendPair>> read, RestoreOptions options, IKeyValueEngine engine) =>
        WithinLimit(() => StateRestore.Run(read, options with { MaxIndexBytes = maxBytes }, engine));

    public StateView Open(IKeyValueEngine engine) =>
        WithinLimit(() => StateMachine.Open(engine, new StateOptions { CeilingBytes = maxBytes }).View);

    static T WithinLimit<T>(Func<T> load)
    {
        try
        {
            return load();
        }
        catch (StateTooLargeException e)
        {
            throw new BackupException(
                BackupFailure.Full,
                "the restored keys do not fit into the agent's memory; raise its memory limit",
                e
            );
        }
    }
}
