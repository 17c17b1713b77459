using System.Net;
using Azure;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;

namespace Store.Backup.Targets;

/// <summary>
/// A backup target in a container of Azure Blob Storage or a compatible server. Manifests are uploaded with
/// If-None-Match, which Azure strictly enforces.
/// </summary>
public sealed class AzureTarget : ObjectStoreTarget
{
    readonly int pageSize;
    readonly HttpClient http;
    readonly AzureClientCache clients;

    /// <summary>Creates a target for an Azure container.</summary>
    /// <param name="pageSize">The maximum number of objects in one page of a listing.</param>
    public AzureTarget(LocationOptions.Azure options, int pageSize = 5000)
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
        http = new(
            new BoundedResponseHandler(Connector.CreateHandler(options.RequestTimeout / 6), allowAwsRedirects: false)
        )
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
        clients = new(options, http);
    }

    public override void Dispose() => http.Dispose();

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
                && (e.ErrorCode == BlobErrorCode.BlobAlreadyExists || e.ErrorCode == BlobErrorCode.ConditionNotMet)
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
            return await read(response.Content, response.Details.ContentLength, timeout);
        }
        catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.BlobNotFound)
        {
            return null;
        }
    }

    private protected override async Task<ListingPage<StoredObject>> ListPageAsync(
        ListingQuery query,
        string? page,
        CancellationToken timeout
    )
    {
        var pages = clients
            .Container.GetBlobsByHierarchyAsync(
                new GetBlobsByHierarchyOptions { Prefix = query.Prefix, Delimiter = query.IsDelimited ? "/" : null },
                timeout
            )
            .AsPages(page, pageSize);
        var response = await pages.FirstOrDefaultAsync(timeout)
            ?? throw new IOException("the blob listing returned no page");
        var blobs = response
            .Values.Where(item => item.IsBlob)
            .Select(item => new StoredObject(
                item.Blob.Name,
                item.Blob.Properties?.ContentLength ?? 0,
                item.Blob.Properties?.LastModified ?? DateTimeOffset.MinValue
            ));
        return new(
            [.. blobs],
            [.. response.Values.Where(item => item.IsPrefix).Select(item => item.Prefix)],
            string.IsNullOrEmpty(response.ContinuationToken) ? null : response.ContinuationToken
        );
    }

    private protected override Task RemoveAsync(string key, CancellationToken timeout) =>
        Blob(key).DeleteIfExistsAsync(DeleteSnapshotsOption.IncludeSnapshots, cancellationToken: timeout);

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

    static BackupFailure KindOf(RequestFailedException response) =>
        response.Status is (int)HttpStatusCode.InsufficientStorage or (int)HttpStatusCode.RequestEntityTooLarge
            ? BackupFailure.Full
        : response.Status is (int)HttpStatusCode.Forbidden or (int)HttpStatusCode.Unauthorized ? BackupFailure.Denied
        : response.ErrorCode == BlobErrorCode.ContainerNotFound ? BackupFailure.Misconfigured
        : BackupFailure.Unreachable;
}
