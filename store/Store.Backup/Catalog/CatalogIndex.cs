using System.Text.Json;
using System.Text.Json.Serialization;
using Store.Backup.Format;
using Store.Backup.Targets;

namespace Store.Backup.Catalog;

/// <summary>
/// One object with the abridged manifests of a backup set, which saves a new process a request for each of them. It is
/// only a cache: an entry counts only while the listing has its manifest with the same size and time.
/// </summary>
sealed class CatalogIndex(IBackupTarget target, BackupKey? key, ManifestCache cache)
{
    /// <summary>The number of manifests that are worth one more request.</summary>
    const int MinManifests = 32;

    const string BlockName = "index";

    /// <summary>Returns the index that was written last.</summary>
    public static StoredObject? Newest(IEnumerable<StoredObject> listing) =>
        listing
            .Where(stored => BackupName.IsIndex(stored.Name))
            .OrderBy(stored => stored.Modified)
            .ThenBy(stored => stored.Name, StringComparer.Ordinal)
            .Cast<StoredObject?>()
            .LastOrDefault();

    /// <summary>Fills the cache from the index, if the cache lacks many of the listed manifests.</summary>
    public async Task LoadAsync(IReadOnlyList<StoredObject> listing, CancellationToken cancellationToken)
    {
        var unread = listing.Where(stored => BackupName.IsManifest(stored.Name) && !cache.Has(stored)).ToHashSet();
        if (unread.Count < MinManifests || Newest(listing) is not { } index)
            return;
        foreach (var (stored, manifest, isAbridged) in await ReadAsync(index.Name, cancellationToken))
            if (
                unread.Contains(stored)
                && ManifestValidator.IsValid(manifest)
                && BackupName.ForManifest(manifest) == stored.Name
            )
                cache.Add(new(stored, manifest with { IsAbridged = isAbridged }) { IsIndexed = true });
    }

    /// <summary>Writes a new index, if the current one lacks many of the cached manifests.</summary>
    /// <returns>Whether it has written one.</returns>
    public async Task<bool> UpdateAsync(string directory, string id, CancellationToken cancellationToken)
    {
        var entries = cache
            .Below(BackupName.ManifestsOf(directory))
            .Where(entry => entry.Manifest is not null && entry.Stored.Modified != default)
            .ToList();
        if (entries.Count(entry => !entry.IsIndexed) < MinManifests)
            return false;
        IndexEntry[] rows =
        [
            .. entries.Select(entry => new IndexEntry(entry.Stored, entry.Manifest!, entry.Manifest!.IsAbridged)),
        ];
        var text = SignedJson.Write(JsonSerializer.Serialize(rows, IndexJson.Default.IndexEntryArray), key);
        if (text.Length > PartCodec.MaxBlockBytes)
            return false;
        using var block = PartCodec.Encode(text, key: null, BlockName, PartCodec.IndexNumber);
        await target.PutAsync(BackupName.ForIndex(directory, id), block.Memory, cancellationToken);
        foreach (var entry in entries)
            cache.Add(entry with { IsIndexed = true });
        return true;
    }

    /// <summary>Returns nothing if the index is unusable, because the manifests themselves remain.</summary>
    async Task<IEnumerable<IndexEntry>> ReadAsync(string name, CancellationToken cancellationToken)
    {
        try
        {
            if (await target.GetAsync(name, PartCodec.MaxBlockBytes, cancellationToken) is not { } block)
                return [];
            using var plain = PartCodec.Decode(block, key: null, BlockName, PartCodec.IndexNumber);
            var text = SignedJson.Read(plain.Memory.ToArray());
            return (key?.All.Any(text.Verify) ?? text.Verify(key: null))
                ? (JsonSerializer.Deserialize(text.Json, IndexJson.Default.IndexEntryArray) ?? []).Where(entry =>
                    entry?.Manifest?.FeatureLevel <= Protocol.FeatureLevels.Newest
                    // A manifest whose key has left the key file must be reported as unusable.
                    && entry.Manifest.KeyId == key?.WithId(entry.Manifest.KeyId).Id
                )
                : [];
        }
        catch (Exception e)
            when (e
                    is JsonException
                        or BackupException { Failure: BackupFailure.Damaged or BackupFailure.Misconfigured }
            )
        {
            return [];
        }
    }
}

sealed record IndexEntry(StoredObject Stored, Manifest Manifest, bool IsAbridged);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    UseStringEnumConverter = true,
    IgnoreReadOnlyProperties = true,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull
)]
[JsonSerializable(typeof(IndexEntry[]))]
sealed partial class IndexJson : JsonSerializerContext;
