using System.Text.Json.Serialization;
using Operator.Api.Schema;

namespace Operator.Api;

/// <summary>How a cluster begins. What it begins with is there once it has, so it cannot be changed.</summary>
[Cel("!has(self.restore) || !has(self.etcd)", "a cluster begins with one of restore and etcd")]
public sealed record BootstrapSpec
{
    [Doc("Begin with what was backed up. Empty when absent.")]
    [Cel(
        "has(self.backupRef) == has(oldSelf.backupRef) && (!has(self.backupRef) || self.backupRef == oldSelf.backupRef)"
            + " && has(self.backupSetID) == has(oldSelf.backupSetID)"
            + " && (!has(self.backupSetID) || self.backupSetID == oldSelf.backupSetID)"
            + " && has(self.time) == has(oldSelf.time) && (!has(self.time) || self.time == oldSelf.time)"
            + " && has(self.revision) == has(oldSelf.revision) && (!has(self.revision) || self.revision =="
            + " oldSelf.revision)"
            + " && has(self.snapshot) == has(oldSelf.snapshot) && has(self.from) == has(oldSelf.from)"
            // Secrets, addresses and signatures may change while the backups stay the same.
            + " && (!has(self.from) || !has(self.from.s3) || (has(oldSelf.from.s3) && self.from.s3.bucket =="
            + " oldSelf.from.s3.bucket"
            + " && has(self.from.s3.prefix) == has(oldSelf.from.s3.prefix) && (!has(self.from.s3.prefix) ||"
            + " self.from.s3.prefix == oldSelf.from.s3.prefix)))"
            + " && (!has(self.from) || !has(self.from.azure) || (has(oldSelf.from.azure) &&"
            + " self.from.azure.container == oldSelf.from.azure.container"
            + " && has(self.from.azure.prefix) == has(oldSelf.from.azure.prefix) &&"
            + " (!has(self.from.azure.prefix) || self.from.azure.prefix == oldSelf.from.azure.prefix)"
            + " && has(self.from.azure.account) == has(oldSelf.from.azure.account) &&"
            + " (!has(self.from.azure.account) || self.from.azure.account == oldSelf.from.azure.account)))"
            + " && (!has(self.from) || !has(self.from.volume) || (has(oldSelf.from.volume) && self.from.volume"
            + " == oldSelf.from.volume))",
        "bootstrap.restore cannot be changed: it says how the cluster begins, so make another StoreCluster. It"
            + " can be removed when the cluster has formed"
    )]
    public RestoreSpec? Restore { get; init; }

    [Doc("Begin as a copy of a running etcd, follow it, and take its place when told to.")]
    public EtcdSourceSpec? Etcd { get; init; }

    [Doc(
        "Store ids (status.keptVolumes.clusterID), such as 8e9e05c52164694d, of clusters whose volumes are"
            + " kept and not used. Without it, a StoreCluster that is applied again goes on with the volumes that"
            + " are left of its name."
    )]
    public IReadOnlyList<string>? IgnoreVolumesOf { get; init; }
}

[Cel(
    "(has(self.backupRef) ? 1 : 0) + (has(self.from) ? 1 : 0) + (has(self.snapshot) ? 1 : 0) == 1",
    "a restore is from one of backupRef, from and snapshot"
)]
[Cel(
    "!has(self.snapshot) || !(has(self.backupSetID) || has(self.time) || has(self.revision) ||"
        + " has(self.encryptionKeySecretRef))",
    "a snapshot is a single unencrypted state; omit backupSetID, time, revision and encryptionKeySecretRef"
)]
[Cel(
    "!has(self.backupRef) || !has(self.backupSetID)",
    "a restore from a StoreBackup has its backupSetID from there; leave it out, or write from instead of backupRef"
)]
[Cel(
    "!has(self.time) || !has(self.revision)",
    "bootstrap.restore has time and revision; give one of them, or neither for the latest"
)]
public sealed record RestoreSpec
{
    [Doc(
        "The simplest way to copy a cluster: any StoreBackup of it, in the same namespace. It says where the backups"
            + " are and what they are encrypted with, also when its StoreCluster is gone. What it holds is restored"
            + " unless time or revision ask for another state of that cluster. What is not there or not ready yet is"
            + " waited for."
    )]
    public LocalReference? BackupRef { get; init; }

    /// <summary>Its name.</summary>
    [JsonIgnore]
    public string? Backup => BackupRef?.Name;

    [Doc("Where the backups are, when no StoreBackup is named.")]
    public BackupTargetSpec? From { get; init; }

    [Doc("A file that etcdctl snapshot save wrote, of etcd or of this store, instead of backups.")]
    public SnapshotSpec? Snapshot { get; init; }

    [JsonPropertyName("encryptionKeySecretRef")]
    [Doc(
        "The Secret, in the same namespace, with the key that reads them. A StoreBackup knows which it was"
            + " encrypted with. Backups for a public key need another one here, with the private key; delete that"
            + " Secret afterwards. For backups that are not encrypted it is absent."
    )]
    public BackupKeyReference? EncryptionKeySecret { get; init; }

    [JsonPropertyName("backupSetID")]
    [Doc(
        "Selects one cluster's backups if the location holds several: status.backupSetID of one of its StoreBackups,"
            + " or its status.clusterID if no copy of it shares the location."
    )]
    [Pattern(Patterns.ClusterId, "8e9e05c52164694d", MaxLength = 16)]
    public string? BackupSetId { get; init; }

    [Doc(
        "The state of this moment, with its zone, such as 2026-11-27T20:34:00Z, and nothing that was written"
            + " later. When neither this nor revision is given: the latest, or what the named StoreBackup holds."
    )]
    [Pattern(Patterns.Moment, "2026-11-27T20:34:00Z", MaxLength = 33)]
    [Timestamp]
    public string? Time { get; init; }

    [Doc("The state of this revision, such as 120000.")]
    [Range(1, 9_000_000_000_000_000_000)]
    public long? Revision { get; init; }
}
