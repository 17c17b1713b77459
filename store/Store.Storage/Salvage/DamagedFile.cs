namespace Store.Storage;

/// <summary>The content of a file on a failing disk.</summary>
/// <param name="Bytes">Pages that cannot be read are zero.</param>
readonly record struct DamagedFile(byte[] Bytes, bool HasReadErrors)
{
    const int PageBytes = 4 << 10;

    /// <exception cref="StorageException">The file cannot be opened, for example for lack of permission.</exception>
    internal static DamagedFile Read(string path)
    {
        using var file = Disk.Try(path, "cannot be opened", () => File.OpenHandle(path));
        var bytes = new byte[Math.Min(RandomAccess.GetLength(file), Array.MaxLength)];
        var hasErrors = false;
        for (var at = 0; at < bytes.Length; )
        {
            var rest = bytes.AsSpan(at, Math.Min(hasErrors ? PageBytes : Disk.CallBytesMax, bytes.Length - at));
            try
            {
                at += Math.Max(1, RandomAccess.Read(file, rest, at));
            }
            catch (IOException)
            {
                // The first failure is retried page by page.
                at += hasErrors ? rest.Length : 0;
                hasErrors = true;
            }
        }
        return new(bytes, hasErrors);
    }
}
