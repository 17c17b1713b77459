namespace Store.Storage.Files;

/// <summary>Reads files back from the disk to verify them, one at a time.</summary>
/// <param name="pace">Called with the size of each read, in bytes. It may block, or throw to cancel.</param>
public sealed class ScrubReader(Action<int> pace)
{
    internal Memory<byte> Buffer { get; } = UncachedFileStream.NewBuffer();

    internal void Pace(int bytes) => pace(bytes);

    /// <summary>
    /// Returns a description of the corruption that includes the path, or <c>null</c> if the file is intact.
    /// </summary>
    /// <param name="verify">
    /// Reads the file and throws <see cref="InvalidDataException"/> if the content is invalid.
    /// </param>
    /// <exception cref="StorageException">
    /// The file could not be checked, for example because access is denied.
    /// </exception>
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
