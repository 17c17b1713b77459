using System.Security.Cryptography;
using Store.Raft;
using Store.State.Engine;
using Store.State.EtcdFormat;
using Store.Storage.Bolt;
using Store.Storage.Files;

namespace Store.Storage.Import;

/// <summary>The information that <c>etcdutl snapshot status</c> reports for a snapshot.</summary>
/// <param name="Hash">The CRC-32C of all bucket names, keys and values.</param>
/// <param name="TotalKeys">The number of key-value pairs in all buckets.</param>
/// <param name="TotalSizeBytes">The size of the database, excluding the trailing hash.</param>
/// <param name="Version">The etcd storage version. Empty for snapshots from versions before 3.6.</param>
public sealed record SnapshotStatus(uint Hash, long Revision, long TotalKeys, long TotalSizeBytes, string Version);

/// <summary>Specifies how the SHA-256 hash at the end of a snapshot file is verified.</summary>
public enum HashCheck
{
    Required,

    /// <summary>Verifies the hash only if it is present. A database copied from a data directory has no hash.</summary>
    IfPresent,
    Skipped,
}

/// <summary>
/// Reads a snapshot file that a client saved from etcd or StoreCluster. Both use the same format: a bbolt database
/// followed by its SHA-256 hash. Any other file causes a <see cref="StorageException"/> with a one-line message.
/// </summary>
public sealed class SnapshotArchive : IDisposable
{
    const int HashBytes = SHA256.HashSizeInBytes;

    /// <summary>
    /// The sector size. The length of a bbolt database is always a multiple of this size, so a remainder of 32 bytes
    /// indicates a trailing hash.
    /// </summary>
    const int SectorBytes = 512;
    const string KeyBucket = "key",
        MetaBucket = "meta";

    readonly string path;
    readonly BoltFile file;

    SnapshotArchive(string path, BoltFile file) => (this.path, this.file) = (path, file);

    public static SnapshotArchive Open(string path, HashCheck check)
    {
        if (check != HashCheck.Skipped)
            CheckHash(path, check == HashCheck.Required);
        var file = BoltFile.Open(path);
        if (file.Buckets.Contains(KeyBucket) && file.Buckets.Contains(MetaBucket))
            return new(path, file);
        file.Dispose();
        throw new StorageException(
            $"{path}: the file is a bbolt database but not an etcd snapshot: it must contain the buckets '{KeyBucket}'"
                + $" and '{MetaBucket}'"
        );
    }

    public IReadOnlyList<BackendBucket> Buckets =>
        [.. file.Buckets.Order(StringComparer.Ordinal).Select(name => new BackendBucket(name, Read(name)))];

    public IEnumerable<BackendPair> Read(string bucket) => file.Read(bucket);

    /// <summary>
    /// Computes the status of the snapshot. Reads every page and rejects the same malformed rows as a restore.
    /// </summary>
    public SnapshotStatus Status()
    {
        try
        {
            BackendRows.Validate(Read);
        }
        catch (BackendFormatException e)
        {
            throw new StorageException($"{path}: the snapshot cannot be restored: {e.Message}", e);
        }
        var crc = Crc32C.Start;
        var keys = 0L;
        var revision = 0L;
        var version = "";
        foreach (var bucket in file.Buckets)
        {
            crc = Crc32C.Add(crc, System.Text.Encoding.UTF8.GetBytes(bucket));
            foreach (var (key, value) in file.Read(bucket))
            {
                keys++;
                crc = Crc32C.Add(Crc32C.Add(crc, key.Span), value.Span);
                if (bucket == KeyBucket && key.Length >= sizeof(long))
                    revision = System.Buffers.Binary.BinaryPrimitives.ReadInt64BigEndian(key.Span);
                if (bucket == MetaBucket && key.Span.SequenceEqual("storageVersion"u8))
                    // Strip control characters, because the version is printed and the file is untrusted.
                    version = string.Concat(
                        System.Text.Encoding.UTF8.GetString(value.Span).Where(letter => !char.IsControl(letter))
                    );
            }
        }
        return new(Crc32C.Finish(crc), revision, keys, file.SizeBytes, version);
    }

    public void Dispose() => file.Dispose();

    static void CheckHash(string path, bool isRequired)
    {
        using var stream = Disk.Try(path, "cannot be opened", () =>
            new FileStream(
                path,
                FileMode.Open,
                FileAccess.Read,
                FileShare.Read,
                bufferSize: 0,
                FileOptions.SequentialScan
            )
        );
        if (stream.Length % SectorBytes != HashBytes)
        {
            if (isRequired)
                throw new StorageException(
                    $"{path}: the hash at the end of the snapshot is missing, so the file is truncated or was copied"
                        + $" from a data directory; take a new snapshot, or use --skip-hash-check for a copied database"
                );
            return;
        }
        var found = Disk.Try(path, "cannot be read", () => Hash(stream, stream.Length - HashBytes));
        var expected = new byte[HashBytes];
        Disk.Try(path, "cannot be read", () => stream.ReadExactly(expected));
        if (!found.AsSpan().SequenceEqual(expected))
            // The message omits both hashes, because the path might refer to a file that contains a secret.
            throw new StorageException(
                $"{path}: the sha256 hash at the end of the file does not match its content, so the file is corrupt;"
                    + $" copy it again or take a new snapshot"
            );
    }

    static byte[] Hash(FileStream stream, long length)
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var buffer = new byte[Disk.MaxCallBytes];
        for (var left = length; left > 0; )
        {
            var count = stream.Read(buffer, 0, (int)Math.Min(buffer.Length, left));
            Invariant.Require(count > 0);
            hash.AppendData(buffer.AsSpan(0, count));
            left -= count;
        }
        return hash.GetHashAndReset();
    }
}
