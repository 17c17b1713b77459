using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Store.Backup.Targets;

/// <summary>A backup target in a bucket of Amazon S3 or an S3-compatible server.</summary>
/// <remarks>
/// S3-compatible servers often reject the checksums that the AWS SDK adds by default. Requests to such servers use
/// Content-MD5 instead, which all servers support and which buckets with Object Lock require. Manifests are uploaded
/// with If-None-Match. A server that ignores this header overwrites the object, which is harmless because names are
/// never reused.
/// </remarks>
public sealed class S3Target : ObjectStoreTarget
{
    readonly LocationOptions.S3 options;
    readonly int pageSize;
    readonly AmazonS3Client client;

    /// <summary>Creates a target for an S3 bucket.</summary>
    /// <param name="pageSize">The maximum number of objects in one page of a listing.</param>
    public S3Target(LocationOptions.S3 options, int pageSize = 1000)
        : base($"s3://{options.Bucket}/{options.Prefix}", options, ConnectorFor(options))
    {
        this.options = options;
        this.pageSize = pageSize;
        var config = new AmazonS3Config
        {
            ForcePathStyle = options.PathStyle,
            Timeout = options.RequestTimeout,
            // SDK retries are disabled because RequestRetrier retries each request, including reading its response
            // body.
            MaxErrorRetry = 0,
            HttpClientFactory = new ClientFactory(Connector, options),
        };
        if (options.Endpoint is { } endpoint)
        {
            config.ServiceURL = endpoint.ToString();
            config.AuthenticationRegion = options.Region ?? "us-east-1";
            config.RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED;
            config.ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED;
        }
        else
        {
            config.RegionEndpoint = RegionEndpoint.GetBySystemName(options.Region ?? "us-east-1");
        }
        client =
            options.CredentialsDirectory is { } directory ? new(new MountedCredentials(directory), config)
            : WebIdentityCredentials.FromEnvironment(Environment.GetEnvironmentVariable) is { } identity
                ? new(identity, config)
            : new(config);
    }

    public override void Dispose() => client.Dispose();

    static ServerConnector ConnectorFor(LocationOptions.S3 options) =>
        new(
            options.Endpoint,
            options.CAFile,
            "specify its CA with --s3-cacert (s3.caSecretRef on Kubernetes)",
            options.PathStyle || options.Endpoint is null
                ? null
                : "most S3-compatible servers require path-style URLs: add --s3-path-style (s3.pathStyle on Kubernetes)"
        );

    private protected override async Task<bool> UploadAsync(
        string key,
        ReadOnlyMemory<byte> content,
        bool ifAbsent,
        CancellationToken timeout
    )
    {
        var request = new PutObjectRequest
        {
            BucketName = options.Bucket,
            Key = key,
            InputStream = new ReadOnlyMemoryStream(content),
            UseChunkEncoding = false,
            MD5Digest = options.Endpoint is null ? null : Digest(content.Span),
            IfNoneMatch = ifAbsent ? "*" : null,
        };
        if (options.Encryption is { } encryption)
        {
            request.ServerSideEncryptionMethod = ServerSideEncryptionMethod.FindValue(encryption.Method);
            request.ServerSideEncryptionKeyManagementServiceKeyId = encryption.KeyId;
        }
        try
        {
            await client.PutObjectAsync(request, timeout);
            return true;
        }
        catch (AmazonS3Exception e) when (ifAbsent && e.StatusCode == HttpStatusCode.PreconditionFailed)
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
        var request = new GetObjectRequest { BucketName = options.Bucket, Key = key };
        if (range is var (from, bytes))
            request.ByteRange = new(from, from + bytes - 1);
        try
        {
            using var response = await client.GetObjectAsync(request, timeout);
            return await read(response.ResponseStream, response.ContentLength, timeout);
        }
        catch (AmazonS3Exception e) when (e is { StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" })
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
        var request = new ListObjectsV2Request
        {
            BucketName = options.Bucket,
            Prefix = prefix,
            MaxKeys = pageSize,
            ContinuationToken = page,
        };
        var response = await client.ListObjectsV2Async(request, timeout);
        foreach (var stored in response.S3Objects ?? [])
            listing.Add(
                stored.Key,
                stored.Size ?? 0,
                new(stored.LastModified?.ToUniversalTime() ?? DateTime.MinValue, TimeSpan.Zero)
            );
        return response.IsTruncated is true ? response.NextContinuationToken ?? "" : null;
    }

    private protected override Task RemoveAsync(string key, CancellationToken timeout) =>
        client.DeleteObjectAsync(options.Bucket, key, timeout);

    [SuppressMessage(
        "Security",
        "CA5351:Do Not Use Broken Cryptographic Algorithms",
        Justification = "The S3 protocol requires MD5 to detect corruption in transit. The agent's own hashes protect"
            + " against tampering."
    )]
    static string Digest(ReadOnlySpan<byte> content) => Convert.ToBase64String(MD5.HashData(content));

    private protected override (BackupFailure, string)? FailureOf(Exception e) =>
        e switch
        {
            // S3 returns an error code in an XML body. A response without an error code did not come from an S3 server.
            AmazonServiceException { ErrorCode: nameof(HttpStatusCode.BadRequest) } => (
                BackupFailure.Unreachable,
                $"the server responded with status 400{Connector.SchemeHint("https")}"
            ),
            // Only this object is unavailable. Reporting a failure of the whole target would make all other backups
            // unusable too.
            AmazonServiceException { ErrorCode: "InvalidObjectState" } => (
                BackupFailure.Damaged,
                RequestRetrier.Archived
            ),
            // Replace the SDK's message, which lists every credential source that it tried.
            (AmazonClientException or AmazonServiceException { StatusCode: default(HttpStatusCode) })
            and not AmazonUnmarshallingException
                when e.Message.Contains("credentials", StringComparison.OrdinalIgnoreCase) => (
                BackupFailure.Misconfigured,
                "no S3 credentials found; set --s3-credentials-dir to a directory that contains the files access-key-id"
                    + " and secret-access-key (s3.credentialsSecretRef on Kubernetes)"
            ),
            // There was no response, or the SDK could not parse it and included the whole body in the message.
            AmazonServiceException { StatusCode: default(HttpStatusCode) } => null,
            AmazonServiceException response => (
                KindOf(response),
                RequestRetrier.DescribeStatus((int)response.StatusCode, response.ErrorCode) + HintOf(response)
            ),
            AmazonClientException => (BackupFailure.Unreachable, e.Message),
            _ => null,
        };

    /// <summary>Returns an explanation that replaces the server's untrusted error message.</summary>
    static string HintOf(AmazonServiceException response) =>
        response switch
        {
            { ErrorCode: "InvalidAccessKeyId" } => ": the server does not recognize the access key ID",
            { ErrorCode: "SignatureDoesNotMatch" } => ": the secret access key does not match the access key ID",
            { ErrorCode: "RequestTimeTooSkewed" } => ": the local clock differs too much from the server's clock",
            { ErrorCode: "AuthorizationHeaderMalformed" }
            or { StatusCode: >= HttpStatusCode.Ambiguous and < HttpStatusCode.BadRequest } =>
                ": the bucket is in a different region or at a different endpoint; specify --s3-region or --s3-endpoint"
                    + " (s3.region and s3.endpoint on Kubernetes)",
            _ => "",
        };

    /// <summary>
    /// Classifies an S3 error. Quota errors are checked first, because a server may report them with the same status
    /// code as an access denied error.
    /// </summary>
    static BackupFailure KindOf(AmazonServiceException response) =>
        response switch
        {
            {
                ErrorCode: "QuotaExceeded"
                    or "EntityTooLarge"
                    or "XMinioStorageFull"
                    or "XMinioAdminBucketQuotaExceeded"
            }
            or { StatusCode: HttpStatusCode.InsufficientStorage } => BackupFailure.Full,
            // The KMS key of this object was disabled or deleted. Objects that use other keys are still readable.
            _ when response.ErrorCode?.StartsWith("KMS.", StringComparison.Ordinal) is true =>
                BackupFailure.Misconfigured,
            { StatusCode: HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized } => BackupFailure.Denied,
            { ErrorCode: "NoSuchBucket" } => BackupFailure.Misconfigured,
            _ => BackupFailure.Unreachable,
        };

    sealed class ClientFactory(ServerConnector connector, LocationOptions.S3 options) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
            new(
                new BoundedResponseHandler(
                    connector.CreateHandler(options.RequestTimeout / 6),
                    options.Endpoint is null
                )
            )
            {
                Timeout = Timeout.InfiniteTimeSpan,
            };
    }

    /// <summary>
    /// Reads credentials from a mounted Secret for each request, so rotating them requires no restart.
    /// </summary>
    sealed class MountedCredentials(string directory) : AWSCredentials
    {
        public override ImmutableCredentials GetCredentials() =>
            new(Read("access-key-id")!, Read("secret-access-key")!, Read("session-token", optional: true));

        string? Read(string name, bool optional = false)
        {
            var path = Path.Combine(directory, name);
            if (optional && !File.Exists(path))
                return null;
            try
            {
                if (File.ReadAllText(path).Trim() is { Length: > 0 } text)
                    return text;
                // The AWS SDK would reject an empty key with an unexpected exception type.
                return optional
                    ? null
                    : throw new BackupException(
                        BackupFailure.Misconfigured,
                        $"{path} is empty; write the key to this file (on Kubernetes, to the Secret)"
                    );
            }
            catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                throw new BackupException(
                    BackupFailure.Misconfigured,
                    $"{path} does not exist; the directory must contain the files access-key-id and secret-access-key,"
                        + $" each containing only the key (on Kubernetes, the Secret must have these keys)",
                    e
                );
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new BackupException(
                    BackupFailure.Misconfigured,
                    $"{path}: cannot read credentials: {e.Message}; the directory must contain the files access-key-id"
                        + $" and secret-access-key",
                    e
                );
            }
        }
    }
}
