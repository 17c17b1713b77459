using System.Text;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>A referenced Secret is missing or invalid.</summary>
/// <param name="Reason">In one word.</param>
/// <param name="Message">What is wrong with which Secret, and what to do. It tells nothing of what the Secret holds:
/// who writes StoreClusters may not be allowed to read it.</param>
public sealed record SecretError(Reason Reason, string Message);

/// <summary>Validates the backup and image pull Secrets during bootstrap. Agents report problems only later, and the
/// kubelet does not report a missing pull Secret.</summary>
public static class ReferencedSecrets
{
    const int KeyBytes = 32;

    static readonly string[] OfS3 = ["access-key-id", "secret-access-key"];
    static readonly string[] OfAzure = ["connection-string", "account-key", "sas-token"];

    public static IReadOnlyList<string> Of(StoreClusterSpec spec) =>
        [
            .. new[]
            {
                spec.Backup?.Target.S3?.CredentialsSecret?.Name,
                spec.Backup?.Target.S3?.Authority?.Name,
                spec.Backup?.Target.Azure?.CredentialsSecret.Name,
                spec.Backup?.EncryptionKeySecret?.Name,
            }
                .Concat((spec.PodTemplate?.Spec?.ImagePullSecrets ?? []).Select(secret => secret.Name))
                .OfType<string>()
                .Distinct(StringComparer.Ordinal),
        ];

    /// <param name="there">By name; without those that do not exist.</param>
    /// <param name="restored">The key of the backups that the cluster begins with; null for none.</param>
    public static IReadOnlyList<SecretError> OfBackup(
        BackupSpec backup,
        string @namespace,
        IReadOnlyDictionary<string, V1Secret> there,
        BackupKeyReference? restored
    ) =>
        [
            .. new[]
            {
                Credentials(backup.Target, @namespace, there),
                Authority(backup.Target, @namespace, there),
                Key(backup, @namespace, there, isInUse: backup.EncryptionKeySecret == restored),
            }.OfType<SecretError>(),
        ];

    /// <inheritdoc cref="OfBackup"/>
    public static SecretError? OfImages(
        StoreClusterSpec spec,
        string @namespace,
        IReadOnlyDictionary<string, V1Secret> there
    ) =>
        (spec.PodTemplate?.Spec?.ImagePullSecrets ?? []).FirstOrDefault(secret => !there.ContainsKey(secret.Name))
            is { Name: var name }
            ? new SecretError(
                Reason.SecretMissing,
                $"Secret {name} does not exist, and spec.podTemplate.spec.imagePullSecrets names it; make it:"
                    + $" kubectl create secret docker-registry {name} -n {@namespace}"
                    + " --docker-server=... --docker-username=... --docker-password=..."
            )
            : null;

    static SecretError? Credentials(
        BackupTargetSpec target,
        string @namespace,
        IReadOnlyDictionary<string, V1Secret> there
    )
    {
        if ((target.S3?.CredentialsSecret ?? target.Azure?.CredentialsSecret) is not { Name: var name })
            return null;
        var entries = target.S3 is null ? OfAzure[..1] : OfS3;
        if (!there.TryGetValue(name, out var secret))
            return new SecretError(
                Reason.SecretMissing,
                $"Secret {name} does not exist; make it with the credentials for backups: kubectl create secret generic"
                    + $" {name} -n {@namespace}"
                    + $" {string.Join(' ', entries.Select(entry => $"--from-literal={entry}=..."))}"
            );
        if (target.S3 is null)
            return OfAzure.Any(entry => Entry(secret, entry) is not null)
                ? null
                : new SecretError(
                    Reason.SecretInvalid,
                    $"Secret {name} has none of {string.Join(", ", OfAzure)}; add one of them"
                );
        return OfS3.FirstOrDefault(entry => Entry(secret, entry) is null) is { } lacks
            ? new SecretError(
                Reason.SecretInvalid,
                $"Secret {name} has no {lacks}; backups need {OfS3[0]} and {OfS3[1]}, spelled like this"
            )
            : null;
    }

    static SecretError? Authority(
        BackupTargetSpec target,
        string @namespace,
        IReadOnlyDictionary<string, V1Secret> there
    )
    {
        if (target.S3?.Authority is not { } authority)
            return null;
        if (!there.TryGetValue(authority.Name, out var secret))
            return new SecretError(
                Reason.SecretMissing,
                $"Secret {authority.Name} does not exist; make it with the authority of the backups' server:"
                    + $" kubectl create secret generic {authority.Name} -n {@namespace}"
                    + $" --from-file={authority.Key}=FILE"
            );
        return Entry(secret, authority.Key) is null
            ? new SecretError(
                Reason.SecretInvalid,
                $"Secret {authority.Name} has no {authority.Key}; add it, or name another key"
            )
            : null;
    }

    /// <param name="isInUse">There are backups that were made with it. Whoever made another one could not restore
    /// them.</param>
    static SecretError? Key(
        BackupSpec backup,
        string @namespace,
        IReadOnlyDictionary<string, V1Secret> there,
        bool isInUse
    )
    {
        if (backup.EncryptionKeySecret is not { } key)
            return null;
        var make =
            $"kubectl create secret generic {key.Name} -n {@namespace} --from-literal={key.Key}=$(openssl rand -hex"
            + $" {KeyBytes}), and keep it elsewhere, too";
        if (!there.TryGetValue(key.Name, out var secret))
            return new SecretError(
                Reason.SecretMissing,
                $"Secret {key.Name} does not exist; make it with the key that "
                    + (
                        isInUse
                            ? "the backups were made with: no other one reads them"
                            : $"backups are encrypted with: {make}"
                    )
            );
        if (Entry(secret, key.Key) is not { } content)
            return new SecretError(
                Reason.SecretInvalid,
                $"Secret {key.Name} has no {key.Key}; add it, or name another in spec.backup.encryptionKeySecretRef.key"
            );
        return IsKey(content)
            ? null
            : new SecretError(
                Reason.SecretInvalid,
                $"{key.Key} of Secret {key.Name} is no encryption key, which is {KeyBytes} bytes, or these in"
                    + " hexadecimal or base64;"
                    + $" {(isInUse ? "put in the one that the backups were made with" : $"make another one: {make}")}"
            );
    }

    static byte[]? Entry(V1Secret secret, string name) =>
        secret.Data is { } data && data.TryGetValue(name, out var content) && content is { Length: > 0 }
            ? content
            : null;

    /// <summary>As the agent reads it. What it says of a key for RSA is its own.</summary>
    static bool IsKey(byte[] content)
    {
        var text = Encoding.ASCII.GetString(content).Trim();
        return content.Length == KeyBytes
            || text.Contains("-----BEGIN", StringComparison.Ordinal)
            || (text.Length == 2 * KeyBytes && text.All(char.IsAsciiHexDigit))
            || (Convert.TryFromBase64String(text, new byte[KeyBytes], out var count) && count == KeyBytes);
    }

    /// <summary>Nothing waits for them: members serve without backups, and an image may be public or there.</summary>
    internal static Decision? Check(Diagnosis diagnosis)
    {
        var flaws = diagnosis
            .View.Backup.SecretErrors.Append(diagnosis.View.Backup.PullSecretError)
            .OfType<SecretError>()
            .ToList();
        return flaws.Count == 0
            ? null
            : new Decision.Decline(flaws[0].Reason, SpecValidation.Together(flaws.Select(flaw => flaw.Message))!);
    }
}
