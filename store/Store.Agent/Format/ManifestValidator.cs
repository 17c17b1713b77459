using System.Text.RegularExpressions;

namespace Store.Agent.Format;

/// <summary>
/// Validates a manifest. Without a key, anyone with write access to the bucket can create one, and its names become
/// file and object names.
/// </summary>
static partial class ManifestValidator
{
    /// <summary>That of a backup of some terabytes. A larger object is no manifest, and is not read.</summary>
    public const int BytesMax = 32 << 20;

    /// <summary>Of all at a location together: each is in memory for as long as it is there.</summary>
    public const long TotalBytesMax = 256 << 20;

    /// <summary>More than compression and encryption can add to what a part holds.</summary>
    public const int PartBytesMax = PartCodec.PlainBytesMax + (1 << 20);

    public static bool IsValid(Manifest manifest) =>
        IsName(manifest.Id)
        && IsNumber(manifest.ClusterId)
        && IsNumber(manifest.Incarnation)
        && manifest is { History: not null, MemberId: not null, Version: not null, Points.IsDefaultOrEmpty: false }
        && (manifest.KeyId is null || IsNumber(manifest.KeyId))
        && manifest
            is { From: >= 0, To: >= 0 and < long.MaxValue, Sequence: >= 0 and < long.MaxValue, Parts.IsDefault: false }
        && manifest.Points.All(IsPoint)
        && manifest.Parts.All(IsPart)
        // Of a backup that would be larger than all disks no sum can be made.
        && manifest.PlainBytes == manifest.Parts.Sum(part => (long)part.PlainBytes)
        && (manifest.DataKeys is not { } keys || (!keys.IsDefaultOrEmpty && keys.All(IsKey)))
        && (
            manifest.Packed is not { } packed
            || (
                !packed.IsDefaultOrEmpty
                && packed.All(content => IsWithin(content, manifest))
                && packed.Sum(content => (long)content.PartCount) <= manifest.Parts.Length
            )
        );

    /// <summary>Times are added to, and rounded up: they must not be the calendar's last.</summary>
    static bool IsPoint(RecoveryPoint point) =>
        point.Time.UtcDateTime.Year is >= 1970 and < 9000 && point.OffsetMs is > -(1L << 48) and < 1L << 48;

    static bool IsPart(Part? part) =>
        part
            is {
                PlainBytes: >= 0 and <= PartCodec.PlainBytesMax,
                StoredBytes: >= 0 and <= PartBytesMax,
                Sha256: not null
            };

    static bool IsKey(WrappedKey? key) => key is { Bytes: not null } && IsNumber(key.Id) && IsNumber(key.Recipient);

    static bool IsWithin(BackupContent? content, Manifest manifest) =>
        content is { To: >= 0, FirstPart: >= 0, PartCount: >= 0 }
        && IsName(content.Id)
        && (long)content.FirstPart + content.PartCount <= manifest.Parts.Length
        && (content.DataKey is null || manifest.DataKeys?.Any(key => key.Id == content.DataKey) == true);

    /// <summary>Matches "20261127T203400Z-1f2e3d4c", which is safe to use in a path.</summary>
    public static bool IsName(string? id) => id is not null && IdPattern().IsMatch(id);

    /// <summary>Matches "cdf818194e3a8c32".</summary>
    static bool IsNumber(string? id) => id is { Length: 16 } && id.All(char.IsAsciiHexDigitLower);

    [GeneratedRegex(@"\A[0-9]{8}T[0-9]{6}Z-[0-9a-f]{8}\z", RegexOptions.None, matchTimeoutMilliseconds: 1000)]
    private static partial Regex IdPattern();
}
