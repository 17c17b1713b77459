using System.Security.Cryptography;
using Store.State.EtcdFormat;
using Store.Storage.Bolt;
using Store.Storage.Files;

namespace Store.Backup.Backups;

/// <summary>
/// Serializes the backend's buckets as the snapshot file that a member would send, followed by the SHA-256 hash of that
/// file.
/// </summary>
/// <remarks>
/// The constructor scans the buckets once. Unless the content is small, reading it scans the buckets a second time.
/// </remarks>
public sealed class SnapshotImage(IReadOnlyList<BackendBucket> buckets, CancellationToken cancellationToken)
    : IDisposable
{
    readonly BoltLayout layout = BoltImage.Measure(buckets, cancellationToken);

    public long Bytes => layout.SizeBytes + SHA256.HashSizeInBytes;

    /// <summary>Writes a durable snapshot file that only its owner can read.</summary>
    public static async Task SaveAsync(IReadOnlyList<BackendBucket> buckets, string path)
    {
        using var image = new SnapshotImage(buckets, CancellationToken.None);
        await using var file = PrivateFile.Create(path, bufferSize: 1 << 20);
        foreach (var piece in image.Read())
            await file.WriteAsync(piece);
        file.Flush(flushToDisk: true);
    }

    public void Dispose() => layout.Dispose();

    public IEnumerable<ReadOnlyMemory<byte>> Read()
    {
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        foreach (var piece in BoltImage.Write(buckets, layout))
        {
            hash.AppendData(piece.Span);
            yield return piece;
        }
        yield return hash.GetHashAndReset();
    }
}
