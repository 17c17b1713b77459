using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Store.Protocol;

namespace Store.Backup.Format;

/// <summary>
/// Writes and reads manifests. If a key is configured, manifests are signed, so they cannot be altered to refer to
/// another backup's parts.
/// </summary>
static class ManifestSerializer
{
    public static byte[] Write(Manifest manifest, BackupKey? key) =>
        SignedJson.Write(
            JsonSerializer.Serialize(manifest, ManifestJson.Default.Manifest),
            key?.WithId(manifest.KeyId)
        );

    /// <summary>Verifies and parses a manifest.</summary>
    /// <param name="name">The manifest name to use in error messages.</param>
    /// <exception cref="BackupException">
    /// The manifest is damaged, has a newer feature level, or was signed with a different key.
    /// </exception>
    public static Manifest Read(string name, byte[] content, BackupKey? key)
    {
        var text = SignedJson.Read(content);
        if (!text.HasMac && key is not null)
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"{name}: the backup is not encrypted, so its origin cannot be verified; to use it anyway, omit"
                    + $" --encryption-key-file"
            );
        if (text.HasMac && key is null)
            throw new BackupException(
                BackupFailure.Misconfigured,
                $"{name}: the backup is encrypted; specify its key with --encryption-key-file (encryptionKeySecretRef"
                    + $" on Kubernetes)"
            );
        if (!(key?.All.Any(text.Verify) ?? text.Verify(key: null)))
            throw text.HasMac ? KeyMismatch(name, text.Json, key!) : Damaged(name, "checksum mismatch");
        // The level is checked first, because the rest of a newer manifest could look damaged.
        if (FeatureLevels.CheckBackup(LevelOf(text.Json)) is { } problem)
            throw new BackupException(BackupFailure.Misconfigured, $"{name}: the backup is unusable: {problem}")
            {
                IsTemporarilyUnreadable = true,
            };
        return Parse(text.Json) ?? throw Damaged(name, "invalid content");
    }

    static uint LevelOf(string json)
    {
        try
        {
            return JsonSerializer.Deserialize(json, ManifestJson.Default.ManifestLevel)?.FeatureLevel ?? 0;
        }
        catch (JsonException)
        {
            return 0;
        }
    }

    static BackupException KeyMismatch(string name, string json, BackupKey key) =>
        Parse(json)?.KeyId is { } id && id != key.WithId(id).Id
            ? new(
                BackupFailure.Misconfigured,
                $"{name}: the backup is encrypted with key {id}, but --encryption-key-file contains key {key.Id};"
                    + $" specify the key file that the backup was created with"
            )
            : Damaged(name, "MAC mismatch");

    static Manifest? Parse(string json)
    {
        try
        {
            return
                JsonSerializer.Deserialize(json, ManifestJson.Default.Manifest) is { } manifest
                && ManifestValidator.IsValid(manifest)
                ? manifest
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }

    static BackupException Damaged(string name, string reason) =>
        new(BackupFailure.Damaged, $"{name}: the manifest is damaged: {reason}; the backup is unusable");
}

/// <summary>The part of a manifest that is the same at every level.</summary>
sealed record ManifestLevel(uint FeatureLevel);

/// <summary>
/// Writes the recovery points without indentation, because they make up most of a location's manifests.
/// </summary>
sealed class CompactPointsConverter : JsonConverter<ImmutableArray<RecoveryPoint>>
{
    public override ImmutableArray<RecoveryPoint> Read(
        ref Utf8JsonReader reader,
        Type typeToConvert,
        JsonSerializerOptions options
    ) => JsonSerializer.Deserialize(ref reader, PointsJson.Default.ImmutableArrayRecoveryPoint);

    public override void Write(
        Utf8JsonWriter writer,
        ImmutableArray<RecoveryPoint> value,
        JsonSerializerOptions options
    ) =>
        writer.WriteRawValue(
            JsonSerializer.SerializeToUtf8Bytes(value, PointsJson.Default.ImmutableArrayRecoveryPoint)
        );
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    IgnoreReadOnlyProperties = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(ImmutableArray<RecoveryPoint>))]
sealed partial class PointsJson : JsonSerializerContext;

[JsonSourceGenerationOptions(
    WriteIndented = true,
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    IgnoreReadOnlyProperties = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(Manifest))]
[JsonSerializable(typeof(ManifestLevel))]
sealed partial class ManifestJson : JsonSerializerContext;
