using k8s.Models;
using Operator.Api;
using Operator.Core.Model;

namespace Operator.Core.Backup;

/// <summary>A backup target and its key as a container sees them: flags of the store's commands, and the volumes that
/// stand behind them.</summary>
/// <remarks>
/// Secrets are optional to the kubelet: one that is missing must not keep a member from serving. The agent says what it
/// lacks, and reads it when it comes. Of a Secret only the entries are mounted that the container needs: a private key
/// for restoring may lie beside them, and agents must not have it.
/// </remarks>
/// <param name="Name">What names of volumes begin with.</param>
sealed record BackupMounts(string Name, BackupTargetSpec Target, BackupKeyReference? Key)
{
    /// <summary>s3://bucket/prefix, or the folder where the volume is.</summary>
    public string Location =>
        Target switch
        {
            { S3: { } bucket } => $"s3://{bucket.Bucket}{Below(bucket.Prefix)}",
            { Azure: { } container } => $"azblob://{container.Container}{Below(container.Prefix)}",
            _ => $"{Folder}/volume",
        };

    static readonly string[] OfS3 = ["access-key-id", "secret-access-key", "session-token"];
    static readonly string[] OfAzure = ["connection-string", "account-name", "account-key", "sas-token"];

    public IEnumerable<string> Arguments()
    {
        if (Target.S3 is { } bucket)
        {
            if (bucket.Endpoint is { } endpoint)
                yield return $"--s3-endpoint={endpoint}";
            if (bucket.Region is { } region)
                yield return $"--s3-region={region}";
            if (bucket.PathStyle)
                yield return "--s3-path-style";
            if (bucket.CredentialsSecret is not null)
                yield return $"--s3-credentials-dir={CredentialsFolder}";
            if (bucket.Authority is { } authority)
                yield return $"--s3-cacert={Folder}/authority/{authority.Key}";
            if (bucket.ServerSideEncryption is { } encryption)
            {
                yield return $"--s3-encryption={encryption.Algorithm}";
                if (encryption.KmsKeyId is { } key)
                    yield return $"--s3-encryption-key-id={key}";
            }
        }

        if (Target.Azure is { } container)
        {
            if (container.Account is { } account)
                yield return $"--azure-account={account}";
            if (container.Endpoint is { } endpoint)
                yield return $"--azure-endpoint={endpoint}";
            yield return $"--azure-credentials-dir={CredentialsFolder}";
        }

        if (Key is not null)
            yield return $"--encryption-key-file={KeyFile}";
    }

    string CredentialsFolder => $"{Folder}/credentials";

    string KeyFile => $"{Folder}/key/{Key?.Key}";

    public IEnumerable<V1VolumeMount> Mounts()
    {
        if (Credentials is not null)
            yield return PodVolumes.ReadOnly($"{Name}-credentials", CredentialsFolder);
        if (Target.S3?.Authority is not null)
            yield return PodVolumes.ReadOnly($"{Name}-authority", $"{Folder}/authority");
        if (Target.Volume is not null)
            yield return new V1VolumeMount { Name = $"{Name}-volume", MountPath = $"{Folder}/volume" };
        if (Key is not null)
            yield return PodVolumes.ReadOnly($"{Name}-key", $"{Folder}/key");
    }

    public IEnumerable<V1Volume> Volumes()
    {
        if (Credentials is { } credentials)
            yield return Secret($"{Name}-credentials", credentials.Name, Target.S3 is null ? OfAzure : OfS3);
        if (Target.S3?.Authority is { } authority)
            yield return Secret($"{Name}-authority", authority.Name, authority.Key);
        if (Target.Volume is { } volume)
            yield return new V1Volume
            {
                Name = $"{Name}-volume",
                PersistentVolumeClaim = new V1PersistentVolumeClaimVolumeSource { ClaimName = volume.ClaimName },
            };
        if (Key is { } key)
            yield return Secret($"{Name}-key", key.Name, key.Key);
    }

    LocalReference? Credentials => Target.S3?.CredentialsSecret ?? Target.Azure?.CredentialsSecret;

    static string Below(string? prefix) => prefix is null ? "" : $"/{prefix}";

    string Folder => $"/etc/store/{Name}";

    internal static V1Volume Secret(string volume, string secret, params IEnumerable<string> entries) =>
        PodVolumes.Secret(volume, secret, entries, optional: true);
}
