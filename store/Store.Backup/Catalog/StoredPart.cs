using System.Security.Cryptography;
using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Backup.Catalog;

/// <summary>Reads the parts of a backup in their stored form, which needs no key.</summary>
static class StoredPart
{
    /// <summary>Downloads a part, and verifies its size and checksum against the manifest.</summary>
    /// <exception cref="BackupException">The part is damaged or cannot be read.</exception>
    public static async Task<byte[]> ReadAsync(
        IBackupTarget target,
        Manifest manifest,
        int number,
        CancellationToken cancellationToken
    )
    {
        var name = BackupName.ForPart(manifest.DirectoryPath, manifest.Id, number);
        var stored = await target.GetAsync(name, ManifestValidator.MaxPartBytes, cancellationToken);
        return FindDefect(stored, manifest.Parts[number]) is { } defect ? throw Damaged(target, name, defect) : stored!;
    }

    public static BackupException Damaged(IBackupTarget target, string name, string reason) =>
        new(BackupFailure.Damaged, $"{target.Location}: the object {name} is damaged: {reason}");

    static string? FindDefect(byte[]? stored, Part expected) =>
        stored is null ? "it is missing"
        : stored.Length != expected.StoredBytes ? $"it has {stored.Length} bytes instead of {expected.StoredBytes}"
        : Convert.ToHexStringLower(SHA256.HashData(stored)) != expected.Sha256 ? "checksum mismatch"
        : null;
}
