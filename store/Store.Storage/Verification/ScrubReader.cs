namespace Store.Storage;

/// <summary>Reads files back from the disk to verify them, one at a time.</summary>
/// <param name="pace">Called with the size of each read, in bytes. It may block, or throw to cancel.</param>
public sealed class ScrubReader(Action<int> pace)
{
    internal Memory<byte> Buffer { get; } = UncachedFileStream.NewBuffer();

    internal void Pace(int bytes) => pace(bytes);

    /// <summary>Returns the path and what is wrong with the file, or null if it is intact.</summary>
    /// <param name="verify">Throws <see cref="InvalidDataException"/> for wrong content.</param>
    /// <exception cref="StorageException">The file could not be checked, for example if access is denied.</exception>
    internal string? FindCorruption(string path, Action<Stream> verify) => Disk.Try(path, "cannot be verified", () =>
        {
            try
            {
                using var file = new UncachedFileStream(path, this);
                verify(file);
                return null;
            }
            catch (Exception e) when (StorageFaults.IsUnreadable(e))
            {
                return $"{path}: {(e is EndOfStreamException ? "the file is truncated" : e.Message)}";
            }
        });
}
