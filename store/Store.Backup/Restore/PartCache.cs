using Store.Backup.Format;
using Store.Storage.Files;

namespace Store.Backup.Restore;

/// <summary>
/// A directory of downloaded parts in their stored, encrypted form, named by their hashes. It lets an interrupted
/// restore resume, and a long one outlast the merge of the backups in the log. The reader checks each file like a
/// download, so files need not be synced.
/// </summary>
/// <param name="keepsAll">Whether to keep all parts, and not only those of backups in the log.</param>
public sealed class PartCache(string directory, bool keepsAll)
{
    public bool Keeps(Manifest backup) => keepsAll || backup.IsInLog;

    public bool Has(Part part) => File.Exists(PathOf(part));

    public byte[]? Read(Part part) => Has(part) ? File.ReadAllBytes(PathOf(part)) : null;

    /// <exception cref="BackupException">The file cannot be written.</exception>
    public void Write(Part part, byte[] stored)
    {
        try
        {
            PrivateFile.CreateDirectory(directory);
            File.WriteAllBytes(PathOf(part), stored);
        }
        catch (IOException e)
        {
            throw new BackupException(BackupFailure.Full, $"{directory}: cannot save a download: {e.Message}", e);
        }
    }

    /// <summary>Returns the disk space that the parts of some backups will add.</summary>
    public long MissingBytes(IEnumerable<Manifest> backups) =>
        backups
            .Where(Keeps)
            .SelectMany(backup => backup.Parts)
            .Where(part => !Has(part))
            .Sum(part => (long)part.StoredBytes);

    public void Clear()
    {
        if (Directory.Exists(directory))
            Directory.Delete(directory, recursive: true);
    }

    string PathOf(Part part) => Path.Combine(directory, part.Sha256);
}
