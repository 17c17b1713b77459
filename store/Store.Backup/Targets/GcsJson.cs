using System.Text.Json;
using System.Text.Json.Serialization;

namespace Store.Backup.Targets;

/// <summary>One page of a listing in Google Cloud Storage.</summary>
sealed record GcsListing(
    string? Kind,
    IReadOnlyList<GcsListing.Item>? Items,
    IReadOnlyList<string>? Prefixes,
    string? NextPageToken
)
{
    /// <summary>The fields to request.</summary>
    public const string Fields = "kind,items(name,generation,size,timeCreated,timeDeleted),prefixes,nextPageToken";

    /// <param name="TimeDeleted">When this generation was replaced or deleted, or <c>null</c> if it is live.</param>
    public sealed record Item(
        string Name,
        string? Generation,
        long Size,
        DateTimeOffset TimeCreated,
        DateTimeOffset? TimeDeleted
    );
}

/// <param name="Versioning">The versioning setting, or <c>null</c> if it was never set.</param>
sealed record GcsBucket(JsonElement? Versioning);

sealed record GcsErrorResponse(GcsErrorResponse.Body? Error)
{
    public sealed record Body(IReadOnlyList<Detail>? Errors);

    public sealed record Detail(string? Reason);
}

[JsonSourceGenerationOptions(JsonSerializerDefaults.Web)]
[JsonSerializable(typeof(GcsListing))]
[JsonSerializable(typeof(GcsBucket))]
[JsonSerializable(typeof(GcsErrorResponse))]
sealed partial class GcsJson : JsonSerializerContext;
