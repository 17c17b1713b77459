using System.Text.RegularExpressions;

namespace Store.Backup.Format;

/// <summary>
/// Validates manifests. Without an encryption key, anyone with write access to the bucket can forge a manifest, and the
/// IDs in it become file and object names.
/// </summary>
static partial class ManifestValidator
{
    /// <summary>
    /// The maximum size of a manifest in bytes, which is enough for a backup of several terabytes. Larger objects are
    /// not read.
    /// </summary>
    public const int MaxBytes = 32 << 20;

    /// <summary>
    /// The maximum total size in bytes of the manifests that a process keeps in memory. See
    /// <see cref="Manifest.Abridge"/>.
    /// </summary>
    public const long MaxTotalBytes = 256 << 20;

    /// <summary>
    /// The maximum size of a stored part in bytes, including ample room for compression and encryption overhead.
    /// </summary>
    public const int MaxPartBytes = 2 * PartCodec.MaxBlockBytes;

    public static bool IsValid(Manifest manifest) =>
        manifest.FeatureLevel >= Protocol.FeatureLevels.First
        && IsBackupId(manifest.Id)
        && IsHexId(manifest.ClusterId)
        && IsHexId(manifest.Incarnation)
        && manifest is { History: not null, MemberId: not null, Version: not null, Points.IsDefaultOrEmpty: false }
        && (manifest.KeyId is null || IsHexId(manifest.KeyId))
        && manifest
            is { From: >= 0, To: >= 0 and < long.MaxValue, Sequence: >= 0 and < long.MaxValue, Parts.IsDefault: false }
        && manifest.Points.All(IsValidPoint)
        && (manifest.Ancestry?.Incarnations is not { } former || (!former.IsDefaultOrEmpty && former.All(IsHexId)))
        && (manifest.Forks is not { } forks || (!forks.IsDefault && forks.All(fork => fork?.History is not null)))
        && manifest.Parts.All(part => IsValidPart(part, manifest.IsStreamed))
        && Enum.IsDefined(manifest.Placement)
        && (!manifest.IsInLog || IsValidInLog(manifest))
        // The total size must match the sum of the part sizes. This bounds the total, so that adding up backup sizes
        // cannot overflow.
        && manifest.PlainBytes == manifest.Parts.Sum(part => (long)part.PlainBytes)
        && (manifest.DataKeys is not { } keys || (!keys.IsDefaultOrEmpty && keys.All(IsValidKey)))
        && (
            manifest.Packed is not { } packed
            || (
                !packed.IsDefaultOrEmpty
                && packed.All(content => IsValidContent(content, manifest))
                && packed.Sum(content => (long)content.PartCount) <= manifest.Parts.Length
            )
        )
        && manifest.Contents.All(content => HasValidIndex(content, manifest));

    static bool IsValidInLog(Manifest manifest) =>
        manifest is { IsStreamed: true, IsFull: false, FromIndex: not null, Parts: [_, ..] }
        && LogName.IsValidHistory(manifest.History)
        && manifest.Start <= manifest.Position;

    static bool HasValidIndex(BackupContent content, Manifest manifest) =>
        manifest.IsStreamed
            ? content is { PartCount: > 0, IndexBytes: > 0 }
                && content.IndexBytes <= manifest.Parts[content.FirstPart + content.PartCount - 1].StoredBytes
            : content.IndexBytes is null;

    /// <summary>
    /// Validates a recovery point. Its time must be well below the maximum date, so that adding a duration or rounding
    /// up cannot overflow.
    /// </summary>
    static bool IsValidPoint(RecoveryPoint point) =>
        point.Time.UtcDateTime.Year is >= 1970 and < 9000
        && point.OffsetMs is > -(1L << 48) and < 1L << 48
        && (point.LagMs is not { } lagMs || (lagMs >= 0 && lagMs <= point.Time.ToUnixTimeMilliseconds()));

    static bool IsValidPart(Part? part, bool isStreamed) =>
        part is { PlainBytes: >= 0, StoredBytes: >= 0 and <= MaxPartBytes, Sha256: { Length: 64 } hash }
        && (isStreamed || part.PlainBytes <= PartCodec.MaxPlainBytes)
        && hash.All(char.IsAsciiHexDigitLower);

    static bool IsValidKey(WrappedKey? key) => key is { Bytes: not null } && IsHexId(key.Id) && IsHexId(key.Recipient);

    static bool IsValidContent(BackupContent? content, Manifest manifest) =>
        content is { To: >= 0, FirstPart: >= 0, PartCount: >= 0 }
        && IsBackupId(content.Id)
        && (long)content.FirstPart + content.PartCount <= manifest.Parts.Length
        && (content.DataKey is null || manifest.DataKeys?.Any(key => key.Id == content.DataKey) == true);

    /// <summary>
    /// Returns whether a string is a backup ID such as "20261127T203400Z-1f2e3d4c", which is safe to use in a path.
    /// </summary>
    public static bool IsBackupId(string? id) => id is not null && IdPattern().IsMatch(id);

    /// <summary>Returns whether a string is a 16-digit hexadecimal ID such as "cdf818194e3a8c32".</summary>
    public static bool IsHexId(string? id) => id is { Length: 16 } && id.All(char.IsAsciiHexDigitLower);

    [GeneratedRegex(@"\A[0-9]{8}T[0-9]{6}Z-[0-9a-f]{8}\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex IdPattern();
}
