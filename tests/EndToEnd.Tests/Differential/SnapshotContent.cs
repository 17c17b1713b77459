using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Store.Protocol.Authpb;
using Store.Protocol.Etcdserverpb;
using Store.State.EtcdFormat;
using Store.Storage.Bolt;

namespace EndToEnd.Tests;

/// <summary>
/// Extracts the snapshot content that must be equal in both clusters. This excludes the file layout, IDs, terms,
/// indexes and password hashes.
/// </summary>
static class SnapshotContent
{
    /// <summary>
    /// The buckets whose content is compared. The others (members, cluster, meta) only have to exist.
    /// </summary>
    static readonly string[] ComparedBuckets = ["key", "lease", "alarm", "auth", "authRoles", "authUsers"];

    public static async Task<Reply> ExecuteAsync(Calls calls, Step.Snapshot step)
    {
        // A shrunk sequence may not reach the requested revision.
        var status = (StatusResponse)await calls.CallAsync(new StatusRequest(), step.As);
        var revision = Math.Min(step.Revision, status.Header.Revision);
        // Wait for a physical compaction. etcd removes compacted data in the background, so the snapshot content would
        // otherwise depend on timing.
        await calls.CallAsync(new CompactionRequest { Revision = revision, Physical = true }, step.As);
        var file = Path.GetTempFileName();
        try
        {
            var problem = await DownloadAsync(calls, step.As, file);
            return new Reply(problem ?? Read(file));
        }
        finally
        {
            File.Delete(file);
        }
    }

    /// <returns>A description of the problem with the stream, or <c>null</c> if the stream is valid.</returns>
    static async Task<string?> DownloadAsync(Calls calls, string? user, string file)
    {
        using var call = new Maintenance.MaintenanceClient(calls.Invoker).Snapshot(
            new SnapshotRequest(),
            calls.Options(user)
        );
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        await using var writer = File.Create(file);
        // The last message contains the checksum of all preceding messages, but it has no flag that identifies it as
        // the last message.
        var last = ByteString.Empty;
        while (await call.ResponseStream.MoveNext(CancellationToken.None))
        {
            hash.AppendData(last.Span);
            await writer.WriteAsync(last.Memory);
            last = call.ResponseStream.Current.Blob;
        }
        return last.Span.SequenceEqual(hash.GetHashAndReset())
            ? null
            : "the last message is not the SHA-256 of the preceding data";
    }

    static string Read(string file)
    {
        using var bolt = BoltFile.Open(file);
        var text = new StringBuilder($"buckets {string.Join(' ', bolt.Buckets)}\n");
        foreach (var bucket in ComparedBuckets)
        {
            foreach (var (key, value) in bolt.Read(bucket).Where(pair => !IsAuthDisabledMarker(bucket, pair)))
                text.Append(
                    CultureInfo.InvariantCulture,
                    $"{bucket} {Convert.ToHexString(key.Span)} {FormatValue(bucket, value)}\n"
                );
        }
        foreach (
            var (key, value) in bolt.Read("meta")
                .Where(pair => Encoding.ASCII.GetString(pair.Key.Span).EndsWith("CompactRev", StringComparison.Ordinal))
        )
            text.Append(
                CultureInfo.InvariantCulture,
                $"meta {Encoding.ASCII.GetString(key.Span)} {Convert.ToHexString(value.Span)}\n"
            );
        return text.ToString();
    }

    /// <summary>
    /// Returns whether the key-value pair only records that authentication is disabled. etcd writes this pair only if
    /// authentication was previously enabled.
    /// </summary>
    static bool IsAuthDisabledMarker(string bucket, BackendPair pair) =>
        bucket == "auth" && pair.Key.Span.SequenceEqual("authEnabled"u8) && pair.Value.Span is [0];

    static string FormatValue(string bucket, ReadOnlyMemory<byte> value)
    {
        if (bucket == "lease")
            value = WithoutCheckpoint(value);
        if (bucket != "authUsers")
            return Convert.ToHexString(SHA256.HashData(value.Span)[..12]) + $" {value.Length} bytes";
        var user = User.Parser.ParseFrom(value.Span);
        user.Password = ByteString.Empty;
        return Normalizer.Text(user);
    }

    /// <summary>
    /// Removes the remaining TTL, which follows the ID and the TTL. Unlike etcd, the store records it for a lease that
    /// is five minutes old (see store/docs/compatibility.md), so it depends on how long the run takes.
    /// </summary>
    internal static ReadOnlyMemory<byte> WithoutCheckpoint(ReadOnlyMemory<byte> lease)
    {
        const int remainingTtlField = 3;
        using var fields = new CodedInputStream(lease.ToArray());
        var end = 0;
        while (!fields.IsAtEnd && WireFormat.GetTagFieldNumber(fields.ReadTag()) != remainingTtlField)
        {
            fields.SkipLastField();
            end = (int)fields.Position;
        }
        return lease[..end];
    }
}
