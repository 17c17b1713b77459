using System.Security.Cryptography;
using System.Text;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Replication;

/// <summary>Reads the key that the sites share from spec.replication.credentialsSecretRef.</summary>
public static class ReplicationKey
{
    const string Entry = "replication.key";
    const int MinLength = 32;

    /// <summary>Returns why a member would not start with the Secret, or <c>null</c> if it would.</summary>
    public static Decision.Decline? Check(ReplicationSpec spec, V1Secret? secret)
    {
        var subject = $"Secret {spec.CredentialsSecret.Name}, which spec.replication needs,";
        if (secret is null)
            return new(Reason.SecretMissing, $"{subject} does not exist; create it with the entry {Entry}");
        return spec.Sites is null || (KeysOf(secret) is [_, ..] keys && keys.All(IsValid))
            ? null
            : new(
                Reason.SecretInvalid,
                $"{subject} must have the entry {Entry} with at least {MinLength} printable characters per line"
            );
    }

    /// <summary>
    /// Derives the password of the backup agents. Their user is replicated, so every site must choose the same one.
    /// </summary>
    public static string? AgentPassword(V1Secret? secret) =>
        secret is not null && KeysOf(secret) is [var key, ..] && IsValid(key)
            ? Convert.ToHexStringLower(HMACSHA256.HashData(Encoding.UTF8.GetBytes(key), "backup agents"u8))
            : null;

    static string[] KeysOf(V1Secret secret) =>
        (OwnedSecret.Text(secret, Entry) ?? "").Split(
            '\n',
            StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries
        );

    static bool IsValid(string key) => key.Length >= MinLength && !key.AsSpan().ContainsAnyExceptInRange('!', '~');
}
