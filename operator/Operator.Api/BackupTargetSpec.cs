using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>The location where backups are stored. Both backups and restores use this type.</summary>
[Cel(
    "(has(self.s3) ? 1 : 0) + (has(self.azure) ? 1 : 0) + (has(self.gcs) ? 1 : 0) + (has(self.volume) ? 1 : 0) == 1",
    "a backup target must set exactly one of 's3', 'azure', 'gcs' and 'volume'"
)]
public sealed record BackupTargetSpec
{
    [Doc("A bucket in Amazon S3 or in an S3-compatible object store.")]
    public S3TargetSpec? S3 { get; init; }

    [Doc("A container in Azure Blob Storage.")]
    public AzureTargetSpec? Azure { get; init; }

    [Doc("A bucket in Google Cloud Storage. Not supported by images of version 0.1.0.")]
    public GcsTargetSpec? Gcs { get; init; }

    [Doc("A volume, such as NFS. The backup agents then run in their own pods.")]
    public VolumeTargetSpec? Volume { get; init; }

    /// <summary>The location in an object store, such as s3://bucket/prefix, or <c>null</c> for a volume.</summary>
    [JsonIgnore]
    public string? Url =>
        S3 is not null ? $"s3://{S3.Bucket}/{S3.Prefix}".TrimEnd('/')
        : Azure is not null ? $"azblob://{Azure.Container}/{Azure.Prefix}".TrimEnd('/')
        : Gcs is not null ? $"gs://{Gcs.Bucket}/{Gcs.Prefix}".TrimEnd('/')
        : null;

    /// <summary>The Secret with the credentials, or <c>null</c> for a volume or with workload identity.</summary>
    [JsonIgnore]
    public LocalReference? CredentialsSecret =>
        S3?.CredentialsSecret ?? Azure?.CredentialsSecret ?? Gcs?.CredentialsSecret;

    /// <summary>
    /// Trims leading and trailing slashes. Returns <c>null</c> for an empty string, which Helm templates produce for
    /// unset values.
    /// </summary>
    public static string? Normalize(string? text) => text?.Trim('/') is { Length: > 0 } trimmed ? trimmed : null;
}

public sealed record S3TargetSpec
{
    public static readonly IReadOnlyList<string> CredentialKeys =
    [
        "access-key-id",
        "secret-access-key",
        "session-token",
    ];

    [Doc("Name of the bucket, which must already exist.")]
    [Pattern("^[a-z0-9][a-z0-9.-]{1,61}[a-z0-9]$", "backups", MaxLength = 63)]
    public required string Bucket { get; init; }

    [Doc("The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.")]
    [Pattern(Patterns.ObjectPrefix, "backups/payments", MaxLength = 512)]
    public string? Prefix
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [Doc("URL of the S3 endpoint, such as http://minio.example:9000. Default: the Amazon S3 endpoint.")]
    [Pattern($"^({Patterns.Origin}/?)?$", "https://minio.example:9000", MaxLength = 253)]
    public string? Endpoint
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [Doc("Region of the bucket. Default: us-east-1.")]
    [Pattern("^([A-Za-z0-9]([A-Za-z0-9_-]*[A-Za-z0-9])?)?$", "eu-west-1", MaxLength = 63)]
    public string? Region
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [Doc("Uses path-style instead of virtual-hosted-style addressing. Most S3-compatible object stores require this.")]
    public bool PathStyle { get; init; }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret in the same namespace that contains access-key-id, secret-access-key and optionally session-token."
            + " Changes to the Secret take effect without a restart. If omitted, the default credential provider chain"
            + " of the AWS SDK is used."
    )]
    public LocalReference? CredentialsSecret { get; init; }

    [JsonPropertyName("caSecretRef")]
    [Doc(
        "The Secret in the same namespace that contains the CA that signed the endpoint's certificate. If omitted, the"
            + " system trust store is used."
    )]
    public CASecretReference? CASecret { get; init; }

    [Doc(
        "The server-side encryption to request, for buckets whose policy requires it. If omitted, the bucket's default"
            + " applies."
    )]
    public ServerSideEncryptionSpec? ServerSideEncryption { get; init; }
}

[Cel("!has(self.kmsKeyID) || self.algorithm == 'aws:kms'", "kmsKeyID requires algorithm: aws:kms")]
public sealed record ServerSideEncryptionSpec
{
    public const string Aes = "AES256",
        Kms = "aws:kms";

    [Doc("The S3 encryption algorithm. AES256 uses a key that the server manages, and aws:kms uses a KMS key.")]
    [OneOf(Aes, Kms)]
    public required string Algorithm { get; init; }

    [JsonPropertyName("kmsKeyID")]
    [Doc("ID or ARN of the KMS key, such as alias/backups. If omitted, the account's default key is used.")]
    [Pattern("^[A-Za-z0-9][A-Za-z0-9:/_-]*$", "alias/backups", MaxLength = 2048)]
    public string? KmsKeyId { get; init; }
}

[Cel(
    "has(self.credentialsSecretRef) || has(self.account)",
    "an Azure target requires credentialsSecretRef, or 'account' for workload identity"
)]
[Cel(
    "has(self.credentialsSecretRef) || !has(self.endpoint) || self.endpoint.matches("
        + "'^(https://[a-z0-9.-]+[.]core[.](windows[.]net|usgovcloudapi[.]net|chinacloudapi[.]cn)/?)?$')",
    "the token of a workload identity is sent only to Azure; remove 'endpoint', or set credentialsSecretRef"
)]
public sealed record AzureTargetSpec
{
    public static readonly IReadOnlyList<string> CredentialKeys =
    [
        "connection-string",
        "account-name",
        "account-key",
        "sas-token",
    ];

    [Doc("Name of the container, which must already exist.")]
    [Pattern("^[a-z0-9](-?[a-z0-9])*$", "backups", MaxLength = 63)]
    public required string Container { get; init; }

    [Doc("The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.")]
    [Pattern(Patterns.ObjectPrefix, "backups/payments", MaxLength = 512)]
    public string? Prefix
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [Doc("Name of the storage account. Optional if the credentials include it.")]
    [Pattern("^[a-z0-9]+$", "payments", MaxLength = 24)]
    public string? Account { get; init; }

    [Doc(
        "URL of the account's Blob service, for emulators and other clouds. Default:"
            + " https://ACCOUNT.blob.core.windows.net."
    )]
    [Pattern($"^({Patterns.Origin}(/[A-Za-z0-9]+)?/?)?$", "https://payments.blob.core.windows.net", MaxLength = 253)]
    public string? Endpoint
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret in the same namespace that contains connection-string, account-key or sas-token, and optionally"
            + " account-name. Changes to the Secret take effect without a restart. If omitted, the pods use the"
            + " Microsoft Entra Workload ID of their ServiceAccount, which images of version 0.1.0 do not support."
    )]
    public LocalReference? CredentialsSecret { get; init; }
}

[Cel(
    "has(self.credentialsSecretRef) || !has(self.endpoint) ||"
        + " self.endpoint.matches('^(https://[a-z0-9.-]+[.]googleapis[.]com/?)?$')",
    "the token of a workload identity is sent only to Google; remove 'endpoint', or set credentialsSecretRef"
)]
public sealed record GcsTargetSpec
{
    public static readonly IReadOnlyList<string> CredentialKeys = ["credentials.json"];

    [Doc("Name of the bucket, which must already exist.")]
    [Pattern("^[a-z0-9][a-z0-9._-]+[a-z0-9]$", "backups", MaxLength = 222)]
    public required string Bucket { get; init; }

    [Doc("The directory for the backups, such as backups/payments. A leading or trailing slash is ignored.")]
    [Pattern(Patterns.ObjectPrefix, "backups/payments", MaxLength = 512)]
    public string? Prefix
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [Doc("URL of the service, for private endpoints and emulators. Default: https://storage.googleapis.com.")]
    [Pattern($"^({Patterns.Origin}/?)?$", "https://storage.googleapis.com", MaxLength = 253)]
    public string? Endpoint
    {
        get;
        init => field = BackupTargetSpec.Normalize(value);
    }

    [JsonPropertyName("credentialsSecretRef")]
    [Doc(
        "The Secret in the same namespace whose credentials.json contains a service account key. If omitted, the pods"
            + " use Workload Identity Federation for GKE."
    )]
    public LocalReference? CredentialsSecret { get; init; }
}

public sealed record VolumeTargetSpec
{
    [Doc(
        "Name of a PersistentVolumeClaim in the same namespace. It must be ReadWriteMany if members run on several"
            + " nodes."
    )]
    [Pattern(Patterns.ObjectName, "backups", MaxLength = 253)]
    public required string ClaimName { get; init; }
}
