namespace Store.Agent.Scratch;

/// <summary>The folder for unfinished work, and how many bytes may lie there together. What would take more is refused
/// before it begins: beyond a volume's limit a kubelet ends the whole pod, and with it the member.</summary>
/// <param name="bytesMax">Null for as many as the disk has.</param>
public sealed class ScratchSpace(string folder, long? bytesMax = null)
{
    readonly Lock gate = new();
    long taken;

    public string Folder => folder;

    public string PathOf(string name) => Path.Combine(folder, name);

    /// <summary>Until it is disposed of.</summary>
    /// <exception cref="BackupException">Full: together with what lies there it would be too much.</exception>
    public IDisposable Take(long bytes)
    {
        lock (gate)
        {
            if (bytesMax is { } most && bytes > most - taken)
                throw new BackupException(
                    BackupFailure.Full,
                    $"{folder}: {MiB(bytes)} are needed for unfinished work, and {MiB(most - taken)} of"
                        + $" {MiB(most)} are left; raise --scratch-limit (spec.backup.scratchSize) to four times"
                        + $" the size of the store"
                );
            taken += bytes;
        }
        return new Part(this, bytes);
    }

    internal static string MiB(long bytes) => $"{Math.Ceiling(bytes / 1048576.0):0} MiB";

    sealed class Part(ScratchSpace space, long bytes) : IDisposable
    {
        long held = bytes;

        public void Dispose()
        {
            lock (space.gate)
            {
                space.taken -= held;
                held = 0;
            }
        }
    }
}
