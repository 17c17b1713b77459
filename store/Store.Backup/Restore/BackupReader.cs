using Store.Backup.Catalog;
using Store.Backup.Format;
using Store.Backup.Targets;
using Store.Storage.Files;
using Store.Telemetry.Throttling;

namespace Store.Backup.Restore;

/// <summary>
/// Downloads the content of a backup to a file. Each part's checksum is verified before the part is used.
/// </summary>
public sealed class BackupReader(IBackupTarget target, BackupKey? key)
{
    /// <summary>The catalog that is informed of damaged parts, if this process may write to the target.</summary>
    internal BackupCatalog? DamageCatalog { get; init; }

    /// <summary>Downloads, decrypts and decompresses one snapshot file of a backup.</summary>
    /// <exception cref="BackupException">
    /// A part is missing or damaged, the key does not decrypt it, or the backup target is unreachable.
    /// </exception>
    public Task ReadAsync(Manifest manifest, BackupContent content, string path, CancellationToken cancellationToken) =>
        ReadAsync(
            manifest,
            content,
            key?.DataKeysOf(manifest, content).GetKey(manifest, content),
            path,
            TokenBucket.Unlimited,
            cancellationToken
        );

    /// <summary>
    /// The ID of the public key that encrypts the backups, if the matching private key is not available. The value is
    /// <c>null</c> if the key file can decrypt the backups or encryption is disabled.
    /// </summary>
    internal string? Recipient => key?.DataKeys.Recipient;

    /// <summary>
    /// Returns whether all of the backup's content can be decrypted. Without the private key, a backup that uses
    /// public-key encryption can be decrypted only if this process wrote it and still caches its data key.
    /// </summary>
    internal bool CanDecrypt(Manifest manifest) => manifest.Contents.All(content => CanDecrypt(manifest, content));

    /// <inheritdoc cref="CanDecrypt(Manifest)"/>
    internal bool CanDecrypt(RecoveryPlan plan) =>
        UnpackedBackups.RequiredContents(plan).All(needed => CanDecrypt(needed.Backup, needed.Content));

    bool CanDecrypt(Manifest manifest, BackupContent content) =>
        key is null || key.DataKeysOf(manifest, content).CanDecrypt(manifest, content);

    internal async Task ReadAsync(
        Manifest manifest,
        BackupContent content,
        DataKey? dataKey,
        string path,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        try
        {
            await using var file = PrivateFile.Create(path, bufferSize: 0);
            await CopyAsync(manifest, content, dataKey, file, throttle, cancellationToken);
        }
        catch (IOException e)
        {
            throw new BackupException(BackupFailure.Full, $"{path}: cannot unpack the backup: {e.Message}", e);
        }
    }

    /// <summary>Downloads and decodes everything that a plan needs, without writing it anywhere.</summary>
    /// <inheritdoc cref="ReadAsync(Manifest, BackupContent, string, CancellationToken)" path="/exception"/>
    public async Task CheckAsync(RecoveryPlan plan, CancellationToken cancellationToken)
    {
        foreach (var (manifest, content) in UnpackedBackups.RequiredContents(plan))
        {
            var dataKey = key?.DataKeysOf(manifest, content).GetKey(manifest, content);
            await CopyAsync(manifest, content, dataKey, Stream.Null, TokenBucket.Unlimited, cancellationToken);
        }
    }

    async Task CopyAsync(
        Manifest manifest,
        BackupContent content,
        DataKey? dataKey,
        Stream destination,
        TokenBucket throttle,
        CancellationToken cancellationToken
    )
    {
        // Download the next part while the current part is written.
        var download = content.PartCount == 0 ? null : GetAsync(manifest, content.FirstPart, cancellationToken);
        for (var number = 0; number < content.PartCount; number++)
        {
            var part = content.FirstPart + number;
            var stored = await download!;
            download = number + 1 < content.PartCount ? GetAsync(manifest, part + 1, cancellationToken) : null;
            var length = 0L;
            foreach (var piece in PartCodec.Decode(stored, dataKey, content.Id, number))
            {
                await destination.WriteAsync(piece, cancellationToken);
                await throttle.WaitAsync(piece.Length, cancellationToken);
                length += piece.Length;
            }
            if (length != manifest.Parts[part].PlainBytes)
                throw StoredPart.Damaged(
                    target,
                    BackupName.ForPart(manifest.DirectoryPath, manifest.Id, part),
                    "its content has an unexpected length"
                );
        }
    }

    /// <inheritdoc cref="StoredPart.ReadAsync"/>
    internal async Task<byte[]> GetAsync(Manifest manifest, int number, CancellationToken cancellationToken)
    {
        try
        {
            return await StoredPart.ReadAsync(target, manifest, number, cancellationToken);
        }
        catch (BackupException e) when (e.Failure == BackupFailure.Damaged && DamageCatalog is not null)
        {
            await DamageCatalog.ReportDamageAsync(manifest, number, cancellationToken);
            throw;
        }
    }
}
