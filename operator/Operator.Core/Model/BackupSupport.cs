using Operator.Api;

namespace Operator.Core.Model;

/// <summary>Keeps the backup settings that an agent of version 0.1.0 does not know away from such agents.</summary>
/// <remarks>
/// An image has these settings if it supports feature level 2, so the upgrade need not be finalized. They are invalid
/// while a member supports only level 1, and <c>ImageCheck</c> rejects a return to such an image while they are set.
/// </remarks>
static class BackupSupport
{
    const int Level = 2;

    /// <summary>Returns the first setting that needs a newer image, or <c>null</c> if there is none.</summary>
    public static string? NewerSetting(BackupSpec? backup) =>
        backup switch
        {
            { Target.Gcs: not null } => "spec.backup.target.gcs",
            { Target.Azure.CredentialsSecret: null } => "spec.backup.target.azure without credentialsSecretRef",
            { Second: not null } => "spec.backup.second",
            _ => null,
        };

    /// <summary>Returns the feature level that an image must support to run these settings.</summary>
    public static int RequiredLevel(BackupSpec? backup) => NewerSetting(backup) is null ? 1 : Level;

    public static string? Validate(StoreCluster cluster) =>
        HasOldMember(cluster.Status) && NewerSetting(cluster.Spec.Backup) is { } setting
            ? $"{setting} needs an image that supports feature level {Level}, but members run version 0.1.0; remove it"
                + " until all members have been upgraded"
            : null;

    /// <summary>
    /// Returns the settings that the members support. A spec can be accepted before any member has reported its level,
    /// as in a new cluster.
    /// </summary>
    public static BackupSpec? Supported(BackupSpec? backup, StoreClusterStatus? status)
    {
        if (backup is null || !HasOldMember(status))
            return backup;
        var first = backup with { Second = null };
        return NewerSetting(first) is null ? first : null;
    }

    static bool HasOldMember(StoreClusterStatus? status) =>
        (status?.AvailableFeatureLevel ?? status?.FeatureLevel) < Level;
}
