using System.Net;
using Azure;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;

namespace Store.Agent;

/// <summary>A container of Azure's blob service, or of a server that speaks like it. A manifest is put with
/// If-None-Match, which the service keeps to the letter.</summary>
public sealed class AzureTarget : IBackupTarget
{
    readonly LocationOptions.Azure options;
    readonly int pageMax;
    readonly ServerConnector connections;
    readonly HttpClient http;
    readonly AzureClientCache access;
    readonly RequestRetrier requests;

    /// <param name="pageMax">How many objects one answer lists.</param>
    public AzureTarget(LocationOptions.Azure options, int pageMax = 5000)
    {
        this.options = options;
        this.pageMax = pageMax;
        connections = new(
            options.Endpoint,
            caFile: null,
            "name a file with its authority in the variable SSL_CERT_FILE"
        );
        http = new(new BoundedResponseHandler(connections.Handler(options.RequestMax / 6), followsAmazon: false))
        {
            Timeout = Timeout.InfiniteTimeSpan,
        };
        access = new(options, http);
        requests = new(Location, options.RequestMax, options.FirstPause, connections, FailureOf);
    }

    public string Location => $"azblob://{options.Container}/{options.Prefix}";

    public Task PutAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        requests.RunAsync(
            async limit =>
            {
                await Blob(name).UploadAsync(BinaryData.FromBytes(content), new BlobUploadOptions(), limit);
                return true;
            },
            cancellationToken
        );

    public Task<bool> PutNewAsync(string name, ReadOnlyMemory<byte> content, CancellationToken cancellationToken) =>
        requests.RunAsync(
            async limit =>
            {
                try
                {
                    await Blob(name)
                        .UploadAsync(
                            BinaryData.FromBytes(content),
                            new BlobUploadOptions { Conditions = new() { IfNoneMatch = ETag.All } },
                            limit
                        );
                    return true;
                }
                catch (RequestFailedException e)
                    when (e.ErrorCode == BlobErrorCode.BlobAlreadyExists || e.ErrorCode == BlobErrorCode.ConditionNotMet
                    )
                {
                    return false;
                }
            },
            cancellationToken
        );

    public Task<byte[]?> GetAsync(string name, CancellationToken cancellationToken) =>
        GetAsync(name, int.MaxValue, cancellationToken);

    public Task<byte[]?> GetAsync(string name, int bytesMax, CancellationToken cancellationToken) =>
        requests.RunAsync(
            async limit =>
            {
                try
                {
                    using var answer = (await Blob(name).DownloadStreamingAsync(cancellationToken: limit)).Value;
                    if (answer.Details.ContentLength > bytesMax)
                        throw IBackupTarget.TooLarge(Location, name, bytesMax);
                    return await RequestRetrier.BodyAsync(answer.Content, answer.Details.ContentLength, limit);
                }
                catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.BlobNotFound)
                {
                    return null;
                }
            },
            cancellationToken
        );

    public Task<byte[]?> GetAsync(string name, long from, int bytes, CancellationToken cancellationToken) =>
        requests.RunAsync(
            async limit =>
            {
                try
                {
                    var range = new BlobDownloadOptions { Range = new(from, bytes) };
                    using var answer = (await Blob(name).DownloadStreamingAsync(range, limit)).Value;
                    return await RequestRetrier.BodyAsync(
                        answer.Content,
                        Math.Min(answer.Details.ContentLength, bytes),
                        limit
                    );
                }
                catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.BlobNotFound)
                {
                    return null;
                }
            },
            cancellationToken
        );

    public async Task<IReadOnlyList<StoredObject>> ListAsync(string prefix, CancellationToken cancellationToken)
    {
        var listed = new ObjectListing(Location, options.KeyOf(""), options.KeyOf(prefix));
        for (string? next = null; ; )
        {
            var page = await requests.RunAsync(
                limit => PageAsync(options.KeyOf(prefix), next, limit),
                cancellationToken
            );
            foreach (var blob in page.Values)
                listed.Add(
                    blob.Name,
                    blob.Properties?.ContentLength ?? 0,
                    blob.Properties?.LastModified ?? DateTimeOffset.MinValue
                );
            if (string.IsNullOrEmpty(page.ContinuationToken))
                return listed.All;
            next = listed.GoOn(page.ContinuationToken);
        }
    }

    public Task DeleteAsync(string name, CancellationToken cancellationToken) =>
        requests.RunAsync(
            async limit =>
            {
                await Blob(name).DeleteIfExistsAsync(DeleteSnapshotsOption.IncludeSnapshots, cancellationToken: limit);
                return true;
            },
            cancellationToken
        );

    public void Dispose() => http.Dispose();

    async Task<Page<BlobItem>> PageAsync(string prefix, string? from, CancellationToken limit)
    {
        await using var pages = access
            .Container.GetBlobsAsync(new GetBlobsOptions { Prefix = prefix }, limit)
            .AsPages(from, pageMax)
            .GetAsyncEnumerator(limit);
        return await pages.MoveNextAsync()
            ? pages.Current
            : throw new IOException("the list of blobs came without a page");
    }

    BlobClient Blob(string name) => access.Container.GetBlobClient(options.KeyOf(name));

    (BackupFailure, string)? FailureOf(Exception e) =>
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
                RequestRetrier.Refusal(answer.Status, answer.ErrorCode)
                    + (
                        answer is { Status: (int)HttpStatusCode.BadRequest, ErrorCode: null or "" }
                            ? connections.AskFor("https")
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
