using System.Text.Json;
using System.Text.Json.Serialization;
using Store.Backup.Catalog;
using Store.Backup.Format;

namespace Store.Backup.Administration;

/// <summary>
/// The result of verifying one set's directory, signed like a manifest. Each has a new name, because a write-once
/// policy forbids replacing an object.
/// </summary>
/// <param name="Statuses">The <see cref="Protocol.Backup.ListedBackup.Status"/> of each backup, by ID.</param>
sealed record CheckRecord(string Directory, DateTimeOffset At, IReadOnlyDictionary<string, string> Statuses)
{
    public const string Unverified = "unverified",
        Checksums = "checksums",
        Verified = "verified",
        Damaged = "damaged",
        Stranded = "stranded";

    const int MaxBytes = 16 << 20;

    /// <summary>Returns the latest record, or <c>null</c> if it is missing or invalid.</summary>
    public static async Task<CheckRecord?> ReadAsync(
        ManagedLocation location,
        CatalogContent content,
        string directory,
        CancellationToken cancellationToken
    )
    {
        var name = content
            .Markers.Where(marker => BackupName.IsCheck(marker) && BackupName.DirectoryOfObject(marker) == directory)
            .Max(StringComparer.Ordinal);
        try
        {
            if (name is null || await location.Target.GetAsync(name, MaxBytes, cancellationToken) is not { } stored)
                return null;
            var text = SignedJson.Read(stored);
            var isAuthentic = location.Key?.All.Any(text.Verify) ?? text.Verify(key: null);
            var record = isAuthentic ? JsonSerializer.Deserialize(text.Json, CheckJson.Default.CheckRecord) : null;
            return record?.Directory == directory ? record : null;
        }
        catch (Exception e) when (e is JsonException or BackupException { Failure: BackupFailure.Damaged })
        {
            return null;
        }
    }

    public Task WriteAsync(ManagedLocation location, CancellationToken cancellationToken) =>
        location.Target.PutNewAsync(
            // The suffix orders the records of one second.
            BackupName.ForCheck(Directory, BackupName.NewId(At, (uint)(At.UtcTicks % TimeSpan.TicksPerSecond))),
            SignedJson.Write(JsonSerializer.Serialize(this, CheckJson.Default.CheckRecord), location.Key),
            cancellationToken
        );
}

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    RespectNullableAnnotations = true,
    RespectRequiredConstructorParameters = true
)]
[JsonSerializable(typeof(CheckRecord))]
sealed partial class CheckJson : JsonSerializerContext;
