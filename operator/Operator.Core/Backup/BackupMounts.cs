using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>
/// Translates a backup target and its encryption key into the command-line flags and volumes of a container.
/// </summary>
/// <remarks>
/// The Secret volumes are optional, because a missing Secret must not keep a member from serving. The agent reports a
/// missing Secret, and reads the Secret once it is created. Only the required entries of a Secret are mounted. The
/// Secret may also contain a private key for restores, which agents must not be able to read.
/// </remarks>
/// <param name="Name">The prefix of the volume names.</param>
sealed record BackupMounts(string Name, BackupTargetSpec Target, BackupKeyReference? Key)
{
    /// <summary>The start of each flag that concerns the location.</summary>
    public string Flag { get; init; } = "--";

    /// <summary>Whether the container only reads the location.</summary>
    public bool IsReadOnly { get; init; }

    /// <summary>The backup location, such as s3://bucket/prefix or the mount path of the volume.</summary>
    public string Location => Target.Url ?? $"{DirectoryPath}/volume";

    public IEnumerable<string> Arguments()
    {
        if (Target.S3 is { } bucket)
        {
            if (bucket.Endpoint is { } endpoint)
                yield return $"{Flag}s3-endpoint={endpoint}";
            if (bucket.Region is { } region)
                yield return $"{Flag}s3-region={region}";
            if (bucket.PathStyle)
                yield return $"{Flag}s3-path-style";
            if (bucket.CredentialsSecret is not null)
                yield return $"{Flag}s3-credentials-dir={CredentialsDirectory}";
            if (bucket.CASecret is { } ca)
                yield return $"{Flag}s3-cacert={DirectoryPath}/ca/{ca.Key}";
            if (bucket.ServerSideEncryption is { } encryption)
            {
                yield return $"{Flag}s3-encryption={encryption.Algorithm}";
                if (encryption.KmsKeyId is { } key)
                    yield return $"{Flag}s3-encryption-key-id={key}";
            }
        }

        if (Target.Azure is { } container)
        {
            if (container.Account is { } account)
                yield return $"{Flag}azure-account={account}";
            if (container.Endpoint is { } endpoint)
                yield return $"{Flag}azure-endpoint={endpoint}";
            if (container.CredentialsSecret is not null)
                yield return $"{Flag}azure-credentials-dir={CredentialsDirectory}";
        }

        if (Target.Gcs is { } google)
        {
            if (google.Endpoint is { } endpoint)
                yield return $"{Flag}gcs-endpoint={endpoint}";
            if (google.CredentialsSecret is not null)
                yield return $"{Flag}gcs-credentials-dir={CredentialsDirectory}";
        }

        if (Key is not null)
            yield return $"--encryption-key-file={KeyFile}";
    }

    string CredentialsDirectory => $"{DirectoryPath}/credentials";

    string KeyFile => $"{DirectoryPath}/key/{Key?.Key}";

    public IEnumerable<V1VolumeMount> Mounts()
    {
        if (Target.CredentialsSecret is not null)
            yield return PodVolumes.ReadOnly($"{Name}-credentials", CredentialsDirectory);
        if (Target.S3?.CASecret is not null)
            yield return PodVolumes.ReadOnly($"{Name}-ca", $"{DirectoryPath}/ca");
        if (Target.Volume is not null)
            yield return new V1VolumeMount
            {
                Name = $"{Name}-volume",
                MountPath = $"{DirectoryPath}/volume",
                ReadOnlyProperty = IsReadOnly ? true : null,
            };
        if (Key is not null)
            yield return PodVolumes.ReadOnly($"{Name}-key", $"{DirectoryPath}/key");
    }

    public IEnumerable<V1Volume> Volumes()
    {
        if (Target.CredentialsSecret is { } credentials)
            yield return Secret($"{Name}-credentials", credentials.Name, CredentialKeys);
        if (Target.S3?.CASecret is { } ca)
            yield return Secret($"{Name}-ca", ca.Name, ca.Key);
        if (Target.Volume is { } volume)
            yield return new V1Volume
            {
                Name = $"{Name}-volume",
                PersistentVolumeClaim = new V1PersistentVolumeClaimVolumeSource { ClaimName = volume.ClaimName },
            };
        if (Key is { } key)
            yield return Secret($"{Name}-key", key.Name, key.Key);
    }

    IReadOnlyList<string> CredentialKeys =>
        Target switch
        {
            { S3: not null } => S3TargetSpec.CredentialKeys,
            { Gcs: not null } => GcsTargetSpec.CredentialKeys,
            _ => AzureTargetSpec.CredentialKeys,
        };

    string DirectoryPath => $"/etc/store/{Name}";

    internal static V1Volume Secret(string volume, string secret, params IEnumerable<string> entries) =>
        PodVolumes.Secret(volume, secret, entries, optional: true);
}
