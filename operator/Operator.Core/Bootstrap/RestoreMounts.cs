using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>
/// The arguments of <c>store snapshot restore</c> for a restore source, and the volumes and mounts that they refer to.
/// </summary>
sealed record RestoreMounts(
    IReadOnlyList<string> Arguments,
    IReadOnlyList<V1VolumeMount> Mounts,
    IReadOnlyList<V1Volume> Volumes
)
{
    /// <summary>
    /// Places downloaded and unpacked files on the data volume, which must be large enough for the restored state
    /// anyway.
    /// </summary>
    public const string ScratchPath = "/data/restore";

    const string Scratch = $"--scratch-dir={ScratchPath}";

    /// <summary>The settings that are variables, because a store of version 0.1.0 rejects them as flags.</summary>
    public IReadOnlyList<V1EnvVar> Variables { get; init; } = [];

    /// <summary>Builds the arguments, mounts and volumes for a restore source.</summary>
    /// <param name="name">The prefix of the volume names.</param>
    public static RestoreMounts Build(string name, RestoreSpec restore, PlatformPolicy platform) =>
        restore.Snapshot switch
        {
            { Url: { } url } snapshot => ForUrl(name, snapshot, url, platform),
            { From: { } from, Path: { } path } => ForFile(
                new BackupMounts(name, from, Key: null) { IsReadOnly = true },
                path
            ),
            _ => ForBackups(name, restore),
        };

    static RestoreMounts ForBackups(string name, RestoreSpec restore)
    {
        var mounts = new BackupMounts(
            name,
            restore.From
                ?? throw new InvalidOperationException("the StoreBackup reference must be resolved before the restore"),
            restore.EncryptionKeySecret
        )
        {
            IsReadOnly = true,
        };
        return new(
            [$"--location={mounts.Location}", .. mounts.Arguments(), .. RecoveryPointArguments(restore), Scratch],
            [.. mounts.Mounts()],
            [.. mounts.Volumes()]
        )
        {
            Variables = restore.AsOf is { } time ? [new() { Name = "STORE_RESTORE_AS_OF", Value = time }] : [],
        };
    }

    static RestoreMounts ForFile(BackupMounts mounts, string path) =>
        new(
            // A file on a volume is read in place and needs no scratch directory.
            [
                $"{mounts.Location}/{path}",
                .. mounts.Arguments(),
                .. mounts.Target.Volume is null ? [Scratch] : Array.Empty<string>(),
            ],
            [.. mounts.Mounts()],
            [.. mounts.Volumes()]
        );

    static RestoreMounts ForUrl(string name, SnapshotSpec snapshot, string url, PlatformPolicy platform)
    {
        var (arguments, mounts, volumes) = (
            new List<string> { url, Scratch },
            new List<V1VolumeMount>(),
            new List<V1Volume>()
        );
        if (!platform.AllowsPrivateAddress(url))
            arguments.Add("--public-hosts-only");
        Mount("authorization", "http-authorization-file", snapshot.CredentialsSecret?.Name, "authorization");
        Mount("ca", "http-cacert", snapshot.CASecret?.Name, snapshot.CASecret?.Key ?? "");
        return new(arguments, mounts, volumes);

        void Mount(string purpose, string flag, string? secret, string entry)
        {
            if (secret is null)
                return;
            var directory = $"/etc/store/{name}/{purpose}";
            arguments.Add($"--{flag}={directory}/{entry}");
            mounts.Add(PodVolumes.ReadOnly($"{name}-{purpose}", directory));
            volumes.Add(BackupMounts.Secret($"{name}-{purpose}", secret, entry));
        }
    }

    static IEnumerable<string> RecoveryPointArguments(RestoreSpec restore)
    {
        if (restore.LocationAsOf is { } asOf)
            yield return $"--location-as-of={WithoutNanoseconds(asOf)}";
        if (restore.ClusterName is { } name)
            yield return $"--cluster-name={name}";
        if (restore.BackupSetId is { } cluster)
            yield return $"--backup-set={cluster.PadLeft(16, '0')}";
        if (restore.Time is { } time)
            yield return $"--at={WithoutNanoseconds(time)}";
        if (restore.Revision is { } revision)
            yield return $"--at={revision}";
    }

    /// <summary>Version 0.1.0 of the store accepts at most seven decimal places.</summary>
    static string WithoutNanoseconds(string time) =>
        time.Split('.') is [var seconds, var rest] && rest.AsSpan().IndexOfAny("Z+-") is > 7 and var zone
            ? $"{seconds}.{rest[..7]}{rest[zone..]}"
            : time;
}
