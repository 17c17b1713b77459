using System.Text;
using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>Describes a referenced Secret that is missing or invalid.</summary>
/// <param name="Reason">The machine-readable cause.</param>
/// <param name="Message">
/// A message that names the Secret, the problem and the remedy. It never includes the Secret's contents, because users
/// who can edit StoreClusters may not have permission to read Secrets.
/// </param>
public sealed record SecretError(Reason Reason, string Message);

/// <summary>
/// Validates the backup and image pull Secrets during bootstrap. The backup agents would report a problem only after
/// bootstrap, and the kubelet does not report a missing pull Secret.
/// </summary>
public static class ReferencedSecrets
{
    const int KeyBytes = 32;

    static readonly string[] S3Keys = ["access-key-id", "secret-access-key"];
    static readonly string[] AzureKeys = ["connection-string", "account-key", "sas-token"];

    public static IReadOnlyList<string> Names(StoreClusterSpec spec) =>
        [
            .. (spec.Backup?.Targets ?? [])
                .SelectMany(target => new[] { target.CredentialsSecret?.Name, target.S3?.CASecret?.Name })
                .Append(spec.Backup?.EncryptionKeySecret?.Name)
                .Concat((spec.PodTemplate?.Spec?.ImagePullSecrets ?? []).Select(secret => secret.Name))
                .OfType<string>()
                .Distinct(StringComparer.Ordinal),
        ];

    /// <summary>Validates the Secrets that the backup settings reference.</summary>
    /// <param name="secrets">The Secrets that exist, by name.</param>
    /// <param name="restored">
    /// The encryption key of the backups from which the cluster is bootstrapped, or <c>null</c> if there is no such
    /// key.
    /// </param>
    public static IReadOnlyList<SecretError> ValidateBackup(
        BackupSpec backup,
        string @namespace,
        IReadOnlyDictionary<string, V1Secret> secrets,
        BackupKeyReference? restored
    ) =>
        [
            .. backup
                .Targets.SelectMany(target =>
                    new[] { ValidateCredentials(target, @namespace, secrets), ValidateCA(target, @namespace, secrets) }
                )
                .Append(ValidateKey(backup, @namespace, secrets, isInUse: backup.EncryptionKeySecret == restored))
                .OfType<SecretError>()
                .Distinct(),
        ];

    /// <summary>
    /// Returns an error for the first missing image pull Secret, or <c>null</c> if all of them exist.
    /// </summary>
    public static SecretError? ValidatePullSecrets(
        StoreClusterSpec spec,
        string @namespace,
        IReadOnlyDictionary<string, V1Secret> secrets
    ) =>
        (spec.PodTemplate?.Spec?.ImagePullSecrets ?? []).FirstOrDefault(secret => !secrets.ContainsKey(secret.Name))
            is { Name: var name }
            ? new SecretError(
                Reason.SecretMissing,
                $"Secret {name} in spec.podTemplate.spec.imagePullSecrets does not exist; "
                    + PullSecretAdvice(name, @namespace)
            )
            : null;

    /// <summary>The schema does not validate this name, and an administrator may paste the command.</summary>
    static string PullSecretAdvice(string name, string @namespace) =>
        name is [not '-', ..] && name.All(each => char.IsAsciiLetterOrDigit(each) || each is '-' or '.')
            ? $"create it: kubectl create secret docker-registry {name} -n {@namespace} --docker-server=..."
                + " --docker-username=... --docker-password=..."
            : "correct its name, which is invalid";

    static SecretError? ValidateCredentials(
        BackupTargetSpec target,
        string @namespace,
        IReadOnlyDictionary<string, V1Secret> secrets
    )
    {
        if (target.CredentialsSecret is not { Name: var name })
            return null;
        var example = target switch
        {
            { S3: not null } => string.Join(' ', S3Keys.Select(entry => $"--from-literal={entry}=...")),
            { Gcs: not null } => $"--from-file={GcsTargetSpec.CredentialKeys[0]}=FILE",
            _ => $"--from-literal={AzureKeys[0]}=...",
        };
        if (!secrets.TryGetValue(name, out var secret))
            return new SecretError(
                Reason.SecretMissing,
                $"Secret {name} does not exist; create it with the credentials for the backup target: kubectl create"
                    + $" secret generic {name} -n {@namespace} {example}"
            );
        var alternatives = target.Gcs is null ? AzureKeys : GcsTargetSpec.CredentialKeys;
        if (target.S3 is null)
            return alternatives.Any(entry => Entry(secret, entry) is not null)
                ? null
                : new SecretError(
                    Reason.SecretInvalid,
                    $"Secret {name} has none of the keys {string.Join(", ", alternatives)}; add one of them"
                );
        return S3Keys.FirstOrDefault(entry => Entry(secret, entry) is null) is { } missing
            ? new SecretError(
                Reason.SecretInvalid,
                $"Secret {name} has no key {missing}; backups require the keys {S3Keys[0]} and {S3Keys[1]}"
            )
            : null;
    }

    static SecretError? ValidateCA(
        BackupTargetSpec target,
        string @namespace,
        IReadOnlyDictionary<string, V1Secret> secrets
    )
    {
        if (target.S3?.CASecret is not { } ca)
            return null;
        if (!secrets.TryGetValue(ca.Name, out var secret))
            return new SecretError(
                Reason.SecretMissing,
                $"Secret {ca.Name} does not exist; create it with the CA certificate of the backup target: kubectl"
                    + $" create secret generic {ca.Name} -n {@namespace} --from-file={ca.Key}=FILE"
            );
        return Entry(secret, ca.Key) is null
            ? new SecretError(
                Reason.SecretInvalid,
                $"Secret {ca.Name} has no key {ca.Key}; add it, or specify another key"
            )
            : null;
    }

    /// <summary>Validates the Secret with the encryption key.</summary>
    /// <param name="isInUse">
    /// Whether existing backups are encrypted with this key. Such backups could not be restored with a new key.
    /// </param>
    static SecretError? ValidateKey(
        BackupSpec backup,
        string @namespace,
        IReadOnlyDictionary<string, V1Secret> secrets,
        bool isInUse
    )
    {
        if (backup.EncryptionKeySecret is not { } key)
            return null;
        var createCommand =
            $"'kubectl create secret generic {key.Name} -n {@namespace} --from-literal={key.Key}=$(openssl rand -hex"
            + $" {KeyBytes})', and keep a copy outside the cluster";
        if (!secrets.TryGetValue(key.Name, out var secret))
            return new SecretError(
                Reason.SecretMissing,
                $"Secret {key.Name} does not exist; create it with "
                    + (
                        isInUse
                            ? "the original encryption key, because no other key can decrypt the backups"
                            : $"a backup encryption key: {createCommand}"
                    )
            );
        if (Entry(secret, key.Key) is not { } content)
            return new SecretError(
                Reason.SecretInvalid,
                $"Secret {key.Name} has no key {key.Key}; add it, or specify another key in"
                    + $" spec.backup.encryptionKeySecretRef.key"
            );
        return IsKey(content)
            ? null
            : new SecretError(
                Reason.SecretInvalid,
                $"{key.Key} in Secret {key.Name} is not a valid encryption key ({KeyBytes} bytes, either raw or encoded"
                    + $" as hexadecimal or base64); "
                    + (
                        isInUse
                            ? "use the key that the backups were encrypted with"
                            : $"generate a new one: {createCommand}"
                    )
            );
    }

    static byte[]? Entry(V1Secret secret, string name) =>
        secret.Data is { } data && data.TryGetValue(name, out var content) && content is { Length: > 0 }
            ? content
            : null;

    /// <summary>
    /// Returns whether the content has a key format that the agent accepts. RSA keys and lists of keys, which both
    /// contain a line of hyphens, are left to the agent to validate.
    /// </summary>
    static bool IsKey(byte[] content)
    {
        var text = Encoding.ASCII.GetString(content).Trim();
        return content.Length == KeyBytes
            || text.Contains("---", StringComparison.Ordinal)
            || (text.Length == 2 * KeyBytes && text.All(char.IsAsciiHexDigit))
            || (Convert.TryFromBase64String(text, new byte[KeyBytes], out var count) && count == KeyBytes);
    }

    /// <summary>
    /// Reports the Secret errors without blocking other rules. Members can serve without backups, and the image may be
    /// public or already on the node.
    /// </summary>
    internal static Decision? Check(Diagnosis diagnosis)
    {
        var errors = diagnosis
            .View.Backup.SecretErrors.Append(diagnosis.View.Backup.PullSecretError)
            .OfType<SecretError>()
            .ToList();
        return errors.Count == 0
            ? null
            : new Decision.Decline(errors[0].Reason, SpecValidation.Combine(errors.Select(error => error.Message))!);
    }
}
