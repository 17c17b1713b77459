using System.Security.Cryptography;
using System.Text;
using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Storage.Files;

namespace Store.Kubeadm;

/// <summary>Provides the key with which a shadow's agent encrypts its backups.</summary>
static class BackupKeyFile
{
    /// <summary>
    /// Returns the problem if the location has backups that the key cannot read, or <c>null</c>. The user would keep
    /// a copy of that key, and could not restore them.
    /// </summary>
    /// <exception cref="Backup.BackupException">The location or the key cannot be read.</exception>
    public static async Task<string?> CheckAsync(AgentSettings agent, CancellationToken cancellation)
    {
        using var location = agent.Location.Open();
        if (!await BackupSet.AnyAsync(location, cancellation))
            return null;
        return
            File.Exists(agent.KeyFile)
            && await new BackupCatalog(location, BackupKey.Read(agent.KeyFile)).ReadAsync("", cancellation)
                is { Backups.Count: > 0 }
            ? null
            : $"{location.Location} contains backups, but {agent.KeyFile} does not contain their key; put the key"
                + " there, or specify an empty --location";
    }

    public static void Generate(string path)
    {
        Disk.CreateDirectory(Path.GetDirectoryName(path)!);
        var options = new FileStreamOptions
        {
            Mode = FileMode.CreateNew,
            Access = FileAccess.Write,
            UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite,
        };
        using var file = new FileStream(path, options);
        file.Write(Encoding.ASCII.GetBytes($"{RandomNumberGenerator.GetHexString(64, lowercase: true)}\n"));
        file.Flush(flushToDisk: true);
        Disk.SyncDirectory(Path.GetDirectoryName(path)!);
    }
}
