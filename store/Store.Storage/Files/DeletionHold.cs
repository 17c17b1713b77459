namespace Store.Storage.Files;

/// <summary>
/// Keeps the names of obsolete files while another process copies the data directory. <c>cp -r</c> lists a directory
/// first, and fails if a listed name is gone when it gets to it. This class is thread-safe.
/// </summary>
public sealed class DeletionHold
{
    readonly object gate = new();
    List<Action>? deferred;
    long releases;

    public bool IsActive => Volatile.Read(ref deferred) is not null;

    /// <summary>The number of calls to <see cref="Release"/> so far.</summary>
    internal long Releases => Volatile.Read(ref releases);

    public void Begin()
    {
        lock (gate)
            deferred ??= [];
    }

    /// <summary>Ends the hold, if there is one, and blocks while the deferred deletions run.</summary>
    public void Release()
    {
        List<Action> due;
        lock (gate)
        {
            (due, deferred) = (deferred ?? [], null);
            releases++;
            Monitor.PulseAll(gate);
        }
        foreach (var deletion in due)
        {
            try
            {
                deletion();
            }
            catch (StorageException)
            {
                // Files that cannot be deleted now are removed at the next startup.
            }
        }
    }

    /// <summary>Runs a deletion when the hold is released, or immediately if there is no hold.</summary>
    internal void Defer(Action deletion)
    {
        lock (gate)
        {
            if (deferred is not null)
            {
                deferred.Add(deletion);
                return;
            }
        }
        deletion();
    }

    /// <summary>Blocks while there is a hold and the condition is true.</summary>
    /// <param name="condition">Evaluated again after <see cref="Release"/> and <see cref="Wake"/>.</param>
    internal void WaitWhile(Func<bool> condition)
    {
        lock (gate)
        {
            while (IsActive && condition())
                Monitor.Wait(gate);
        }
    }

    internal void Wake()
    {
        lock (gate)
            Monitor.PulseAll(gate);
    }

    /// <summary>
    /// During a hold, leaves an empty file in place of a temporary file whose rename could not wait. The next writer of
    /// the temporary file reuses it.
    /// </summary>
    internal void KeepName(string temporaryPath)
    {
        try
        {
            if (IsActive)
                File.WriteAllBytes(temporaryPath, []);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Only the copy needs the file.
        }
    }
}
