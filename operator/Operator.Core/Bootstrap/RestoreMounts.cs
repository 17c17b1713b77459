using k8s.Models;
using Operator.Api;
using Operator.Core.Backup;
using Operator.Core.Model;

namespace Operator.Core.Bootstrap;

/// <summary>What is restored as a container sees it: arguments of `store snapshot restore`, and the volumes that stand
/// behind them.</summary>
sealed record RestoreMounts(
    IReadOnlyList<string> Arguments,
    IReadOnlyList<V1VolumeMount> Mounts,
    IReadOnlyList<V1Volume> Volumes
)
{
    /// <summary>Where something is unpacked or brought to first: on the disk that has to take the state.</summary>
    const string Scratch = "--scratch-dir=/data/restore";

    /// <param name="name">What names of volumes begin with.</param>
    public static RestoreMounts Of(string name, RestoreSpec restore, PlatformPolicy platform) =>
        restore.Snapshot switch
        {
            { Url: { } url } snapshot => OfUrl(name, snapshot, url, platform),
            { From: { } from, Path: { } path } => OfFile(new BackupMounts(name, from, Key: null), path),
            _ => OfBackups(name, restore),
        };

    static RestoreMounts OfBackups(string name, RestoreSpec restore)
    {
        var mounts = new BackupMounts(
            name,
            restore.From
                ?? throw new InvalidOperationException(
                    "a StoreBackup's name was not resolved before it was restored from"
                ),
            restore.EncryptionKeySecret
        );
        return new(
            [$"--from={mounts.Location}", .. mounts.Arguments(), .. State(restore), Scratch],
            [.. mounts.Mounts()],
            [.. mounts.Volumes()]
        );
    }

    static RestoreMounts OfFile(BackupMounts mounts, string path) =>
        new(
            // What lies in a volume is read where it is.
            [
                $"{mounts.Location}/{path}",
                .. mounts.Arguments(),
                .. mounts.Target.Volume is null ? [Scratch] : Array.Empty<string>(),
            ],
            [.. mounts.Mounts()],
            [.. mounts.Volumes()]
        );

    static RestoreMounts OfUrl(string name, SnapshotSpec snapshot, string url, PlatformPolicy platform)
    {
        var (arguments, mounts, volumes) = (
            new List<string> { url, Scratch },
            new List<V1VolumeMount>(),
            new List<V1Volume>()
        );
        if (!platform.AllowsPrivateAddress(url))
            arguments.Add("--public-hosts-only");
        Mount("authorization", "http-authorization-file", snapshot.CredentialsSecret?.Name, "authorization");
        Mount("authority", "http-cacert", snapshot.Authority?.Name, snapshot.Authority?.Key ?? "");
        return new(arguments, mounts, volumes);

        void Mount(string what, string flag, string? secret, string entry)
        {
            if (secret is null)
                return;
            var folder = $"/etc/store/{name}/{what}";
            arguments.Add($"--{flag}={folder}/{entry}");
            mounts.Add(PodVolumes.ReadOnly($"{name}-{what}", folder));
            volumes.Add(BackupMounts.Secret($"{name}-{what}", secret, entry));
        }
    }

    static IEnumerable<string> State(RestoreSpec restore)
    {
        if (restore.BackupSetId is { } cluster)
            yield return $"--backup-cluster={cluster.PadLeft(16, '0')}";
        if (restore.Time is { } time)
            yield return $"--to-time={time}";
        if (restore.Revision is { } revision)
            yield return $"--to-revision={revision}";
    }
}
