using Store.Backup.Format;
using Store.Backup.Targets;
using Store.Client;

namespace Store.Backup.Catalog;

/// <summary>
/// Reads a stored manifest. An object in the log has the manifest, a zero byte, and the backup's last part.
/// </summary>
sealed class ManifestReader(IBackupTarget target, BackupKey? key)
{
    /// <summary>Enough for the manifest of any backup in the log, except after an outage.</summary>
    const int HeadBytes = 16 << 10;

    /// <summary>Returns the manifest, or <c>null</c> if it does not exist.</summary>
    /// <exception cref="BackupException">The manifest is unusable, or the target has failed.</exception>
    public async Task<Manifest?> ReadAsync(string name, CancellationToken cancellationToken)
    {
        if (await DownloadAsync(name, cancellationToken) is not { } content)
            return null;
        var displayName = UntrustedText.Name(name);
        var manifest = ManifestSerializer.Read(displayName, content, key);
        var expectedName = BackupName.ForManifest(manifest);
        if (expectedName == name)
            return manifest.IsInLog ? manifest with { InlineOffset = content.Length + 1 } : manifest;
        if (!name.EndsWith("/" + expectedName, StringComparison.Ordinal))
            throw new BackupException(
                BackupFailure.Damaged,
                $"{displayName}: the manifest is stored under the wrong name (expected {expectedName}); the backup is"
                    + $" unusable"
            );
        var actualLocation = $"{target.Location.TrimEnd('/')}/{UntrustedText.Name(name[..^(expectedName.Length + 1)])}";
        throw new BackupException(
            BackupFailure.Misconfigured,
            $"{displayName}: the backup belongs to a different backup location, {actualLocation}"
        )
        {
            ActualLocation = actualLocation,
        };
    }

    async Task<byte[]?> DownloadAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            return BackupName.IsManifest(name)
                ? await target.GetAsync(name, ManifestValidator.MaxBytes, cancellationToken)
                : await DownloadHeadAsync(name, cancellationToken);
        }
        catch (BackupException e) when (e.Failure is BackupFailure.Damaged or BackupFailure.Misconfigured)
        {
            throw new BackupException(e.Failure, e.Message, e) { IsTemporarilyUnreadable = true };
        }
    }

    async Task<byte[]?> DownloadHeadAsync(string name, CancellationToken cancellationToken)
    {
        for (var bytes = HeadBytes; ; bytes *= 8)
        {
            if (await target.GetAsync(name, from: 0, bytes, cancellationToken) is not { } head)
                return null;
            if (Array.IndexOf(head, (byte)0) is >= 0 and var end)
                return head[..end];
            if (head.Length < bytes || bytes * 8 > ManifestValidator.MaxBytes)
                return head;
        }
    }
}
