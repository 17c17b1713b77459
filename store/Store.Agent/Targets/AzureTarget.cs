using System.Net;
using Azure;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;

namespace Store.Agent.Targets;

/// <summary>A container of Azure's blob service, or of a server that speaks like it. A manifest is put with
/// If-None-Match, which the service keeps to the letter.</summary>
public sealed class AzureTarget : ObjectStoreTarget
{
    readonly int pageMax;
    readonly HttpClient http;
    readonly AzureClientCache clients;

    /// <param name="pageMax">The number of objects in one page of a listing.</param>
    public AzureTarget(LocationOptions.Azure options, int pageMax = 5000)
        : base(
            $"azblob://{options.Container}/{options.Prefix}",
            options,
            new(options.Endpoint, caFile: null, "name a file with its authority in the variable SSL_CERT_FILE")
        )
    {
        this.pageMax = pageMax;
        http = new(new BoundedResponseHandler(Connector.Handler(options.RequestMax / 6), followsAmazon: false))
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
        (long From, int Bytes)? range,
        BodyReader read,
        CancellationToken timeout
    )
    {
        var request = range is var (from, bytes) ? new BlobDownloadOptions { Range = new(from, bytes) } : null;
        try
        {
            using var response = (await Blob(key).DownloadStreamingAsync(request, timeout)).Value;
            return await read(response.Content, response.Details.ContentLength, timeout);
        }
        catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.BlobNotFound)
        {
            return null;
        }
    }

    private protected override async Task<string?> ListPageAsync(
        string prefix,
        string? page,
        ObjectListing listing,
        CancellationToken timeout
    )
    {
        var pages = clients
            .Container.GetBlobsAsync(new GetBlobsOptions { Prefix = prefix }, timeout)
            .AsPages(page, pageMax);
        var response = await pages.FirstOrDefaultAsync(timeout)
            ?? throw new IOException("the list of blobs came without a page");
        foreach (var blob in response.Values)
            listing.Add(
                blob.Name,
                blob.Properties?.ContentLength ?? 0,
                blob.Properties?.LastModified ?? DateTimeOffset.MinValue
            );
        return string.IsNullOrEmpty(response.ContinuationToken) ? null : response.ContinuationToken;
    }

    private protected override Task RemoveAsync(string key, CancellationToken timeout) =>
        Blob(key).DeleteIfExistsAsync(DeleteSnapshotsOption.IncludeSnapshots, cancellationToken: timeout);

    BlobClient Blob(string key) => clients.Container.GetBlobClient(key);

    private protected override (BackupFailure, string)? FailureOf(Exception e) =>
        e switch
        {
            // That one is lost for now. A failure of the place would keep all others from being used, too.
            RequestFailedException answer
                when answer.ErrorCode == BlobErrorCode.BlobArchived
                    || answer.ErrorCode == BlobErrorCode.BlobBeingRehydrated => (
                BackupFailure.Damaged,
                RequestRetrier.Archived
            ),
            RequestFailedException { Status: not 0 } answer => (
                KindOf(answer),
                RequestRetrier.DescribeStatus(answer.Status, answer.ErrorCode)
                    + (
                        answer is { Status: (int)HttpStatusCode.BadRequest, ErrorCode: null or "" }
                            ? Connector.SchemeHint("https")
                            : ""
                    )
            ),
            _ => null,
        };

    static BackupFailure KindOf(RequestFailedException answer) =>
        answer.Status is (int)HttpStatusCode.InsufficientStorage or (int)HttpStatusCode.RequestEntityTooLarge
            ? BackupFailure.Full
        : answer.Status is (int)HttpStatusCode.Forbidden or (int)HttpStatusCode.Unauthorized ? BackupFailure.Denied
        : answer.ErrorCode == BlobErrorCode.ContainerNotFound ? BackupFailure.Misconfigured
        : BackupFailure.Unreachable;
}
