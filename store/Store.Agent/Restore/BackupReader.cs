using System.Security.Cryptography;
using Store.Agent.Catalog;
using Store.Agent.Format;
using Store.Agent.Scratch;
using Store.Agent.Targets;
using Store.Telemetry.Throttling;

namespace Store.Agent.Restore;

/// <summary>Brings the content of a backup into a file. Nothing is used before its checksum was compared.</summary>
public sealed class BackupReader(IBackupTarget target, BackupKey? key)
{
    /// <exception cref="BackupException">Parts are missing or damaged, the key does not open them, or the target cannot
    /// be reached.</exception>
    public Task ReadAsync(Manifest manifest, BackupContent content, string path, CancellationToken cancellationToken) =>
        ReadAsync(
            manifest,
            content,
            key?.DataKeys.Of(manifest, content),
            path,
            TokenBucket.Unlimited,
            cancellationToken
        );

    /// <summary>
    /// The public key that backups are encrypted for, whose private key is elsewhere; null where one key does both, or
    /// there is none.
    /// </summary>
    internal string? Recipient => key?.DataKeys.Recipient;

    /// <summary>
    /// Whether its key opens all of it. It does not where others encrypted it for a public key, or this process did
    /// long ago, and the private one is elsewhere.
    /// </summary>
    internal bool Opens(Manifest manifest) => manifest.Contents.All(content => Opens(manifest, content));

    /// <inheritdoc cref="Opens(Manifest)"/>
    internal bool Opens(RecoveryPlan plan) =>
        UnpackedBackups.NeededOf(plan).All(needed => Opens(needed.Backup, needed.Content));

    bool Opens(Manifest manifest, BackupContent content) => key is null || key.DataKeys.Open(manifest, content);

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
            // The next part is on its way while this one is written.
            var coming = content.PartCount == 0 ? null : GetAsync(manifest, content.FirstPart, cancellationToken);
            for (var number = 0; number < content.PartCount; number++)
            {
                var (part, stored) = (content.FirstPart + number, await coming!);
                coming = number + 1 < content.PartCount ? GetAsync(manifest, part + 1, cancellationToken) : null;
                var from = file.Position;
                foreach (var piece in PartCodec.Decode(stored, dataKey, content.Id, number))
                {
                    await file.WriteAsync(piece, cancellationToken);
                    await throttle.WaitAsync(piece.Length, cancellationToken);
                }
                if (file.Position - from != manifest.Parts[part].PlainBytes)
                    throw Damaged(BackupName.OfPart(manifest.Folder, manifest.Id, part), "it holds something else");
            }
        }
        catch (IOException e)
        {
            throw new BackupException(BackupFailure.Full, $"{path}: a backup cannot be unpacked: {e.Message}", e);
        }
    }

    /// <summary>A part as it is stored, which is what the manifest says.</summary>
    internal async Task<byte[]> GetAsync(Manifest manifest, int number, CancellationToken cancellationToken)
    {
        var name = BackupName.OfPart(manifest.Folder, manifest.Id, number);
        var expected = manifest.Parts[number];
        var stored = await target.GetAsync(name, ManifestValidator.PartBytesMax, cancellationToken)
            ?? throw Damaged(name, "it is missing");
        if (stored.Length != expected.StoredBytes)
            throw Damaged(name, $"it has {stored.Length} of {expected.StoredBytes} bytes");
        if (Convert.ToHexStringLower(SHA256.HashData(stored)) != expected.Sha256)
            throw Damaged(name, "its content was changed");
        return stored;
    }

    BackupException Damaged(string name, string how) =>
        new(BackupFailure.Damaged, $"{target.Location}: the object {name} is damaged: {how}");
}
