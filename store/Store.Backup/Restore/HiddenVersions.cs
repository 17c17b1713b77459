using Store.Backup.Targets;

namespace Store.Backup.Restore;

/// <summary>
/// Keeps a location whose backups were deleted or overwritten from passing for one that never had them.
/// </summary>
static class HiddenVersions
{
    /// <summary>Returns how to read the hidden backups, or <c>null</c> if there are none.</summary>
    public static async Task<string?> AdviceAsync(IBackupTarget target, CancellationToken cancellationToken) =>
        await target.FindHiddenVersionAsync(cancellationToken) is { } time
            ? "backups were deleted or overwritten, but older versions exist; read them with"
                + $" --location-as-of {time.UtcDateTime:yyyy-MM-dd'T'HH:mm:ss.FFFFFFF'Z'}"
            : null;

    /// <summary>Checks a location that has no usable backup.</summary>
    /// <exception cref="BackupException">It has hidden ones.</exception>
    public static async Task RequireNoneAsync(IBackupTarget target, CancellationToken cancellationToken)
    {
        if (await AdviceAsync(target, cancellationToken) is { } advice)
            throw new BackupException(
                BackupFailure.NotRecoverable,
                $"{target.Location}: {advice}, or use another location for a new cluster"
            );
    }
}
