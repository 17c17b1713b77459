using System.Security.Cryptography;

namespace Benchmarks;

/// <summary>A backup directory with a new key, next to the members of a cluster.</summary>
sealed class EncryptedLocation
{
    readonly LoopbackCluster cluster;
    readonly string keyFlag;

    public EncryptedLocation(LoopbackCluster cluster)
    {
        var key = Path.Combine(cluster.DirectoryPath, "backup.key");
        File.WriteAllText(key, RandomNumberGenerator.GetHexString(64));
        (this.cluster, keyFlag) = (cluster, $"--encryption-key-file={key}");
    }

    public string DirectoryPath => BackupAgents.LocationOf(cluster);

    /// <summary>The flags with which a restore reads the backups.</summary>
    public string[] Flags => [$"--location={DirectoryPath}", keyFlag];

    public BackupAgents StartAgents() => new(cluster, keyFlag);

    public void Delete() => Directory.Delete(DirectoryPath, recursive: true);
}
