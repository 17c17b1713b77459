using System.Security.Cryptography;
using Store.State;
using Store.Storage;

namespace Store.Agent.Backups;

/// <summary>Buckets as the content of a backup: the file that a member would send of them, with its SHA-256 behind
/// it.</summary>
/// <remarks>Construction goes through the buckets once; their content once more, unless it is short.</remarks>
sealed class SnapshotImage(IReadOnlyList<BackendBucket> buckets, CancellationToken cancellationToken) : IDisposable
{
    readonly BoltLayout layout = BoltImage.Measure(buckets, cancellationToken);

    public long Bytes => layout.SizeBytes + SHA256.HashSizeInBytes;

    public void Dispose() => layout.Dispose();

    public async IAsyncEnumerable<ReadOnlyMemory<byte>> ReadAsync()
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
