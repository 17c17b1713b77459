using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>Where backups are kept, for whoever writes them and whoever restores from them.</summary>
[Cel(
    "(has(self.s3) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.volume) ? 1 : 0) == 1",
    "a backup target is one of s3, azure and volume"
)]
public sealed record BackupTargetSpec
{
    [Doc("A bucket of S3, or of a server that speaks like it.")]
    public S3TargetSpec? S3 { get; init; }

    [Doc("A container of Azure Blob Storage.")]
    public AzureTargetSpec? Azure { get; init; }

    [Doc("A volume that every member mounts.")]
    public VolumeTargetSpec? Volume { get; init; }

    /// <summary>Drops slashes at both ends, and treats the empty string from a Helm template as absent.</summary>
    public static string? Normalize(string? text) => text?.Trim('/') is { Length: > 0 } trimmed ? trimmed : null;
}

public sealed record S3TargetSpec
{
    [Doc("Name of the bucket. It has to be there.")]
    [Pattern("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", "backups", MaxLength = 63)]
    public required string Bucket { get; init; }

    [Doc("The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.")]
    [Pattern(Patterns.ObjectPrefix, "backups/payments", MaxLength = 512)]
    public string? Prefix
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [Doc("URL of the server, such as http://minio.example:9000; Amazon's own when absent.")]
    [Pattern($"^({Patterns.Origin}/?)?$", "https://minio.example:9000", MaxLength = 253)]
    public string? Endpoint
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [Doc("Region of the bucket; us-east-1 when absent.")]
    [Pattern("^([A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?)?$", "eu-west-1", MaxLength = 63)]
    public string? Region
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [Doc("The bucket in the path and not in the host's name, as most servers other than Amazon's want it.")]
    public bool PathStyle { get; init; }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret, in the same namespace, with access-key-id, secret-access-key and perhaps session-token."
            + " When it changes, so do the credentials, without a restart. What Amazon's tools would take when"
            + " absent."
    )]
    public LocalReference? CredentialsSecret { get; init; }

    [JsonPropertyName("caSecretRef")]
    [Doc(
        "The Secret, in the same namespace, with the authority that the certificate of endpoint is of. The"
            + " usual ones when absent."
    )]
    public AuthorityReference? Authority { get; init; }

    [Doc("What the server is told to encrypt objects with, where a policy demands it. The bucket decides when absent.")]
    public ServerSideEncryptionSpec? ServerSideEncryption { get; init; }
}

[Cel("!has(self.kmsKeyID) || self.algorithm == 'aws:kms'", "kmsKeyID goes with algorithm: aws:kms")]
public sealed record ServerSideEncryptionSpec
{
    public const string Aes = "AES256",
        Kms = "aws:kms";

    [Doc("In S3's words: AES256 with the server's own key, aws:kms with one of its key management.")]
    [OneOf(Aes, Kms)]
    public required string Algorithm { get; init; }

    [JsonPropertyName("kmsKeyID")]
    [Doc("Id or ARN of the key, such as alias/backups; the account's own when absent.")]
    [Pattern("^[A-Za-z0-9][A-Za-z0-9:/_-]*$", "alias/backups", MaxLength = 2048)]
    public string? KmsKeyId { get; init; }
}

public sealed record AzureTargetSpec
{
    [Doc("Name of the container. It has to be there.")]
    [Pattern("^[a-z0-9](-?[a-z0-9])*$", "backups", MaxLength = 63)]
    public required string Container { get; init; }

    [Doc("The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.")]
    [Pattern(Patterns.ObjectPrefix, "backups/payments", MaxLength = 512)]
    public string? Prefix
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [Doc("The storage account, unless the credentials name it.")]
    [Pattern("^[a-z0-9]+$", "payments", MaxLength = 24)]
    public string? Account { get; init; }

    [Doc(
        "URL of the account's blob service, for emulators and other clouds;"
            + " https://ACCOUNT.blob.core.windows.net when absent."
    )]
    [Pattern($"^({Patterns.Origin}(/[A-Za-z0-9]+)?/?)?$", "https://payments.blob.core.windows.net", MaxLength = 253)]
    public string? Endpoint
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret, in the same namespace, with connection-string, account-key or sas-token, and perhaps"
            + " account-name. When it changes, so do the credentials, without a restart."
    )]
    public required LocalReference CredentialsSecret { get; init; }
}

public sealed record VolumeTargetSpec
{
    [Doc("A volume claim in the same namespace, ReadWriteMany where members are on several nodes.")]
    [Pattern(Patterns.ObjectName, "backups", MaxLength = 253)]
    public required string ClaimName { get; init; }
}
