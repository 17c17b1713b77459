using System.Globalization;
using System.Net;
using Azure;
using Azure.Identity;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;

namespace Store.Backup.Targets;

/// <summary>
/// A backup target in a container of Azure Blob Storage or a compatible server. Manifests are uploaded with
/// If-None-Match, which Azure strictly enforces.
/// </summary>
public sealed class AzureTarget : ObjectStoreTarget
{
    readonly string root;
    readonly int pageSize;
    readonly HttpClient http;
    readonly HttpClient metadata;
    readonly AzureClientCache clients;
    readonly AzureDirectories directories;

    /// <summary>Creates a target for an Azure container.</summary>
    /// <param name="pageSize">The maximum number of objects in one page of a listing.</param>
    public AzureTarget(LocationOptions.Azure options, int pageSize = 5000)
        : this(options, pageSize, IdentityEnvironment.Process) { }

    internal AzureTarget(LocationOptions.Azure options, int pageSize, IdentityEnvironment environment)
        : base(
            $"azblob://{options.Container}/{options.Prefix}",
            options,
            new(
                options.Endpoint,
                caFile: null,
                "set the SSL_CERT_FILE environment variable to a file that contains its CA"
            )
        )
    {
        this.pageSize = pageSize;
        root = options.KeyOf("");
        http = environment.CreateClient(Connector, options.RequestTimeout, useProxy: true);
        metadata = environment.CreateClient(Connector, options.RequestTimeout, useProxy: false);
        clients = new(options, environment.Variable, http, metadata);
        directories = new(root);
    }

    public override void Dispose()
    {
        http.Dispose();
        metadata.Dispose();
    }

    private protected override async Task<bool> UploadAsync(
        string key,
        ReadOnlyMemory<byte> content,
        bool ifAbsent,
        CancellationToken timeout
    )
    {
        var request = new BlobUploadOptions { Conditions = ifAbsent ? new() { IfNoneMatch = ETag.All } : null };
        try
        {
            await Blob(key).UploadAsync(BinaryData.FromBytes(content), request, timeout);
            return true;
        }
        catch (RequestFailedException e)
            when (ifAbsent
                && (
                    e.ErrorCode == BlobErrorCode.BlobAlreadyExists
                    || e.ErrorCode == BlobErrorCode.ConditionNotMet
                    || IsImmutable(e)
                )
            )
        {
            return false;
        }
    }

    private protected override async Task<byte[]?> DownloadAsync(
        string key,
        string? version,
        (long From, int Bytes)? range,
        BodyReader read,
        CancellationToken timeout
    )
    {
        var request = range is var (from, bytes) ? new BlobDownloadOptions { Range = new(from, bytes) } : null;
        try
        {
            using var response = (await Blob(key).WithVersion(version).DownloadStreamingAsync(request, timeout)).Value;
            return AzureDirectories.IsDirectory(response.Details.Metadata)
                ? null
                : await read(response.Content, response.Details.ContentLength, timeout);
        }
        catch (RequestFailedException e) when (range is not null && e.ErrorCode == BlobErrorCode.InvalidRange)
        {
            return [];
        }
        catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.BlobNotFound)
        {
            return null;
        }
    }

    private protected override Task<ListingPage<StoredObject>> ListPageAsync(
        ListingQuery query,
        string? page,
        CancellationToken timeout
    ) => ListAsync(query, page, BlobStates.None, ObjectOf, timeout);

    private protected override Task<ListingPage<ObjectVersion>> ListVersionsPageAsync(
        ListingQuery query,
        string? page,
        CancellationToken timeout
    ) => ListAsync(query, page, BlobStates.Version, VersionOf, timeout);

    /// <summary>Looks for a version, because only the management API reports the account's setting.</summary>
    private protected override async Task<bool> IsVersionedAsync(CancellationToken timeout)
    {
        try
        {
            return await clients
                .Container.GetBlobsAsync(new GetBlobsOptions { Prefix = root, States = BlobStates.Version }, timeout)
                .AnyAsync(blob => blob.VersionId is not null, timeout);
        }
        catch (RequestFailedException e) when (IsUnsupported(e))
        {
            return false;
        }
    }

    private protected override Task RemoveAsync(string key, CancellationToken timeout) =>
        directories.DeleteBlobAsync(clients.Container, key, timeout);

    async Task<ListingPage<T>> ListAsync<T>(
        ListingQuery query,
        string? page,
        BlobStates states,
        Func<BlobItem, T> convert,
        CancellationToken timeout
    )
    {
        var request = new GetBlobsByHierarchyOptions
        {
            Prefix = query.Prefix,
            // A hierarchical namespace sorts a slash before all other characters. That changes the result only if one
            // name has a slash where another has a hyphen or a dot, and the names of backups have fixed formats.
            StartFrom = query.After,
            Delimiter = query.IsDelimited ? "/" : null,
            States = states,
            Traits = BlobTraits.Metadata,
        };
        var pages = clients.Container.GetBlobsByHierarchyAsync(request, timeout).AsPages(page, pageSize);
        var response = await pages.FirstOrDefaultAsync(timeout)
            ?? throw new IOException("the blob listing returned no page");
        var blobs = response.Values.Where(item => item.IsBlob && !AzureDirectories.IsDirectory(item.Blob.Metadata));
        return new(
            [.. blobs.Select(item => convert(item.Blob))],
            [.. response.Values.Where(item => item.IsPrefix).Select(item => item.Prefix)],
            string.IsNullOrEmpty(response.ContinuationToken) ? null : response.ContinuationToken
        );
    }

    static StoredObject ObjectOf(BlobItem blob) =>
        new(blob.Name, blob.Properties?.ContentLength ?? 0, blob.Properties?.LastModified ?? DateTimeOffset.MinValue);

    /// <summary>Azure records no time for a deletion, so the last version of a deleted blob has no end.</summary>
    static ObjectVersion VersionOf(BlobItem blob)
    {
        var (name, bytes, modified) = ObjectOf(blob);
        // The modification time has whole seconds. A version ID is a timestamp that adds the fraction.
        var created =
            DateTimeOffset.TryParse(blob.VersionId, CultureInfo.InvariantCulture, out var exact)
            && exact.ToUnixTimeSeconds() == modified.ToUnixTimeSeconds()
                ? exact
                : modified;
        return new(name, blob.VersionId, bytes, created, IsLatest: blob.IsLatestVersion ?? blob.VersionId is null);
    }

    BlobClient Blob(string key) => clients.Container.GetBlobClient(key);

    private protected override RequestFailure? FailureOf(Exception e) =>
        e switch
        {
            // Only this object is unavailable. Reporting a failure of the whole target would make all other backups
            // unusable too.
            RequestFailedException response
                when response.ErrorCode == BlobErrorCode.BlobArchived
                    || response.ErrorCode == BlobErrorCode.BlobBeingRehydrated => new(
                BackupFailure.Damaged,
                RequestRetrier.Archived
            ),
            RequestFailedException response when IsImmutable(response) => new(
                BackupFailure.Denied,
                RequestRetrier.DescribeStatus(response.Status, response.ErrorCode)
                    + ": the object is locked by a write-once policy"
            )
            {
                IsLocked = true,
            },
            AuthenticationFailedException identity => AzureIdentity.FailureOf(identity),
            RequestFailedException { Status: not 0 } response => new(
                KindOf(response),
                RequestRetrier.DescribeStatus(response.Status, response.ErrorCode)
                    + (
                        response is { Status: (int)HttpStatusCode.BadRequest, ErrorCode: null or "" }
                            ? Connector.SchemeHint("https")
                            : ""
                    )
            )
            {
                IsBusy = RequestFailure.IsBusyStatus(response.Status),
            },
            _ => null,
        };

    /// <summary>An account with a hierarchical namespace has no versions, and may reject a request for them.</summary>
    private protected override bool IsUnsupported(Exception e) =>
        e
            is RequestFailedException
            {
                Status: (int)HttpStatusCode.BadRequest
                    or (int)HttpStatusCode.Conflict
                    or (int)HttpStatusCode.NotImplemented
            };

    static bool IsImmutable(RequestFailedException response) =>
        response.ErrorCode is "BlobImmutableDueToPolicy" or "BlobImmutableDueToLegalHold";

    static BackupFailure KindOf(RequestFailedException response) =>
        response.Status is (int)HttpStatusCode.InsufficientStorage or (int)HttpStatusCode.RequestEntityTooLarge
            ? BackupFailure.Full
        : response.Status is (int)HttpStatusCode.Forbidden or (int)HttpStatusCode.Unauthorized ? BackupFailure.Denied
        : response.ErrorCode == BlobErrorCode.ContainerNotFound ? BackupFailure.Misconfigured
        : BackupFailure.Unreachable;
}
