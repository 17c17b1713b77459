using System.Net;
using Azure;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;

namespace Store.Backup.Targets;

/// <summary>
/// Deletes blobs together with the directories that become empty. An account with a hierarchical namespace creates the
/// directories of each blob, presents them as empty blobs, and never removes them automatically.
/// </summary>
/// <param name="root">The key prefix of the location. Its own directory stays, because it may carry ACLs.</param>
sealed class AzureDirectories(string root)
{
    /// <summary>Whether a blob existed without its directory, which shows that the namespace is flat.</summary>
    volatile bool isFlat;

    public static bool IsDirectory(IDictionary<string, string>? metadata) =>
        metadata is not null && metadata.TryGetValue("hdi_isfolder", out var value) && value == "true";

    public async Task DeleteBlobAsync(BlobContainerClient container, string key, CancellationToken timeout)
    {
        var directory = isFlat ? null : await FindParentAsync(container, key, timeout);
        try
        {
            var existed = await container
                .GetBlobClient(key)
                .DeleteIfExistsAsync(DeleteSnapshotsOption.IncludeSnapshots, cancellationToken: timeout);
            if (existed.Value && directory is null && ParentOf(key) is not null)
                isFlat = true;
        }
        catch (RequestFailedException e) when (e.ErrorCode == "DirectoryIsNotEmpty")
        {
            // No object has this name.
            return;
        }
        while (directory is var (name, tag) && await DeleteIfEmptyAsync(container.GetBlobClient(name), tag, timeout))
            directory = await FindParentAsync(container, name, timeout);
    }

    /// <summary>The service checks atomically that the directory is empty, so a concurrent upload is safe.</summary>
    static async Task<bool> DeleteIfEmptyAsync(BlobClient directory, ETag tag, CancellationToken timeout)
    {
        try
        {
            await directory.DeleteIfExistsAsync(conditions: new() { IfMatch = tag }, cancellationToken: timeout);
            return true;
        }
        catch (RequestFailedException e)
            when ((HttpStatusCode)e.Status is HttpStatusCode.Conflict or HttpStatusCode.PreconditionFailed)
        {
            return false;
        }
    }

    async Task<(string Name, ETag Tag)?> FindParentAsync(
        BlobContainerClient container,
        string key,
        CancellationToken timeout
    )
    {
        if (ParentOf(key) is not { } name)
            return null;
        try
        {
            var parent = (await container.GetBlobClient(name).GetPropertiesAsync(cancellationToken: timeout)).Value;
            return IsDirectory(parent.Metadata) ? (name, parent.ETag) : null;
        }
        catch (RequestFailedException e) when (e.Status == (int)HttpStatusCode.NotFound)
        {
            return null;
        }
    }

    string? ParentOf(string key) => key.LastIndexOf('/') is var slash && slash > root.Length ? key[..slash] : null;
}
