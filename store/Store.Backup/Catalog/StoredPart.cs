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
        var (name, offset) = BackupName.Locate(manifest, number);
        var expected = manifest.Parts[number];
        var stored = manifest.IsInline(number)
            ? await target.GetAsync(name, offset, expected.StoredBytes, cancellationToken)
            : await target.GetAsync(name, ManifestValidator.MaxPartBytes, cancellationToken);
        return FindDefect(stored, expected) is { } defect ? throw Damaged(target, name, defect) : stored!;
    }

    public static Part Describe(ReadOnlySpan<byte> stored, int plainBytes) =>
        new(plainBytes, stored.Length, Convert.ToHexStringLower(SHA256.HashData(stored)));

    public static BackupException Damaged(IBackupTarget target, string name, string reason) =>
        new(BackupFailure.Damaged, $"{target.Location}: the object {name} is damaged: {reason}");

    /// <summary>Returns how a stored part differs from its description, or <c>null</c> if it does not.</summary>
    public static string? FindDefect(byte[]? stored, Part expected) =>
        stored is null ? "it is missing"
        : stored.Length != expected.StoredBytes ? $"it has {stored.Length} bytes instead of {expected.StoredBytes}"
        : Describe(stored, expected.PlainBytes) != expected ? "checksum mismatch"
        : null;
}
