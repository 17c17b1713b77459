using Store.Storage.Files;

namespace Store.Storage.Salvage;

/// <summary>The content of a file that was read from a possibly failing disk.</summary>
/// <param name="Bytes">The file content, with unreadable pages filled with zeros.</param>
readonly record struct DamagedFile(byte[] Bytes, bool HasReadErrors)
{
    const int PageBytes = 4 << 10;

    /// <summary>Reads as much of the file as possible.</summary>
    /// <exception cref="StorageException">
    /// The file cannot be opened, for example because permission is denied.
    /// </exception>
    internal static DamagedFile Read(string path)
    {
        using var file = Disk.Try(path, "cannot be opened", () => File.OpenHandle(path));
        var bytes = new byte[Math.Min(RandomAccess.GetLength(file), Array.MaxLength)];
        var hasErrors = false;
        for (var at = 0; at < bytes.Length; )
        {
            var rest = bytes.AsSpan(at, Math.Min(hasErrors ? PageBytes : Disk.MaxCallBytes, bytes.Length - at));
            try
            {
                at += Math.Max(1, RandomAccess.Read(file, rest, at));
            }
            catch (IOException)
            {
                // After the first failure, retry one page at a time and skip the pages that fail.
                at += hasErrors ? rest.Length : 0;
                hasErrors = true;
            }
        }
        return new(bytes, hasErrors);
    }
}
