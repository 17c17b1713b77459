using System.Security.Cryptography;
using System.Text;
using Google.Protobuf;
using Grpc.Core;
using Store.Protocol.Replication;
using Store.Replication.Following;

namespace Store.Replication.Sources;

/// <summary>
/// The secrets that identify links. They are independent of users, whose passwords can differ between diverged sites,
/// and they are accepted only by <c>ReplicationSource</c>.
/// </summary>
public static class ReplicationKeys
{
    public const string FileName = "replication.key";
    internal const string KeyHeader = "replication-key";
    internal const string TenantHeader = "replication-tenant";
    internal const string OriginHeader = "replication-origin";
    const int MinLength = 32;

    /// <summary>Reads one key per line. The first is sent and all are accepted, which allows a rotation.</summary>
    /// <exception cref="ReplicationException">The file is missing or invalid.</exception>
    public static string[] Read(string directory)
    {
        var path = Path.Combine(directory, FileName);
        string problem;
        try
        {
            var keys = File.ReadAllText(path)
                .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
            if (
                keys.Length > 0
                && keys.All(key => key.Length >= MinLength && !key.AsSpan().ContainsAnyExceptInRange('!', '~'))
            )
                return keys;
            problem = $"must contain keys of at least {MinLength} printable characters, one per line";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            problem = "cannot be read";
        }
        throw new ReplicationException(
            ProblemReason.AccessDenied,
            $"{path} {problem}; copy it from another site, or create the first one with 'openssl rand -hex 32'"
        );
    }

    internal static string Create() => RandomNumberGenerator.GetHexString(2 * MinLength, lowercase: true);

    /// <summary>Keys are compared by their hashes, so the duration of a comparison reveals nothing.</summary>
    internal static ByteString Hash(string key) => ByteString.CopyFrom(SHA256.HashData(Encoding.UTF8.GetBytes(key)));

    /// <param name="tenant">The ID of the moving tenant at its source, or 0 for a site.</param>
    internal static Metadata Headers(string directory, uint tenant) =>
        new() { { KeyHeader, Read(directory)[0] }, { TenantHeader, $"{tenant}" } };
}
