using System.Text.Json;
using System.Text.Json.Serialization;

namespace Store.Backup.Encryption;

/// <summary>
/// The object that marks a backup location as encrypted. Agents never remove it. It is not signed, because it is meant
/// for agents that have no key.
/// </summary>
/// <param name="UnencryptedSets">
/// The directories of the backup sets that may continue without a key; see <see cref="EncryptionPolicy.Mark"/>.
/// </param>
sealed record EncryptionMarker(IReadOnlyList<string> UnencryptedSets)
{
    /// <summary>The object's name. It is outside the backup sets, where garbage collection would remove it.</summary>
    public const string Name = "encrypted.json";
    public const int MaxBytes = 1 << 20;

    /// <summary>Parses a marker. A damaged one still marks the location.</summary>
    public static EncryptionMarker Parse(byte[] content)
    {
        try
        {
            return JsonSerializer.Deserialize(content, MarkerJson.Default.EncryptionMarker) ?? new([]);
        }
        catch (JsonException)
        {
            return new([]);
        }
    }

    public byte[] Serialize() => JsonSerializer.SerializeToUtf8Bytes(this, MarkerJson.Default.EncryptionMarker);

    /// <summary>Returns whether the marker requires encryption of a backup set.</summary>
    public bool Covers(string directory) => !UnencryptedSets.Contains(directory);
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(EncryptionMarker))]
sealed partial class MarkerJson : JsonSerializerContext;
