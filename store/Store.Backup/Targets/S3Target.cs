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
/// with If-None-Match. A server that ignores or rejects this header gets to overwrite the object.
/// </remarks>
public sealed class S3Target : ObjectStoreTarget
{
    readonly LocationOptions.S3 options;
    readonly int pageSize;
    readonly AmazonS3Client client;
    volatile bool rejectsConditions;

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
            $"specify its CA with {options.FlagPrefix}s3-cacert (s3.caSecretRef on Kubernetes)",
            options.PathStyle || options.Endpoint is null
                ? null
                : $"most S3-compatible servers require path-style URLs: add {options.FlagPrefix}s3-path-style"
                    + " (s3.pathStyle on Kubernetes)"
        );

    private protected override async Task<bool> UploadAsync(
        string key,
        ReadOnlyMemory<byte> content,
        bool ifAbsent,
        CancellationToken timeout
    )
    {
        if (!ifAbsent || rejectsConditions)
        {
            await PutObjectAsync(key, content, ifNoneMatch: null, timeout);
            return true;
        }
        try
        {
            await PutObjectAsync(key, content, ifNoneMatch: "*", timeout);
            return true;
        }
        catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.PreconditionFailed)
        {
            return false;
        }
        catch (AmazonS3Exception e) when (IsUnsupported(e))
        {
            await PutObjectAsync(key, content, ifNoneMatch: null, timeout);
            // Only this success shows that the server objected to the condition, and not to another header.
            rejectsConditions = true;
            return true;
        }
    }

    Task<PutObjectResponse> PutObjectAsync(
        string key,
        ReadOnlyMemory<byte> content,
        string? ifNoneMatch,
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
            IfNoneMatch = ifNoneMatch,
        };
        if (options.Encryption is { } encryption)
        {
            request.ServerSideEncryptionMethod = ServerSideEncryptionMethod.FindValue(encryption.Method);
            request.ServerSideEncryptionKeyManagementServiceKeyId = encryption.KeyId;
        }
        return client.PutObjectAsync(request, timeout);
    }

    private protected override async Task<byte[]?> DownloadAsync(
        string key,
        string? version,
        (long From, int Bytes)? range,
        BodyReader read,
        CancellationToken timeout
    )
    {
        var request = new GetObjectRequest
        {
            BucketName = options.Bucket,
            Key = key,
            VersionId = version,
        };
        // Without a range, the SDK hashes the body, which takes several times as long as receiving it. Backups have
        // their own checksums.
        request.ByteRange = range is var (from, bytes) ? new(from, from + bytes - 1) : new("bytes=0-");
        try
        {
            using var response = await client.GetObjectAsync(request, timeout);
            if (range is { From: > 0 } && response.HttpStatusCode != HttpStatusCode.PartialContent)
                throw new BackupException(
                    BackupFailure.Misconfigured,
                    $"{Location}: the server does not support range requests"
                );
            return await read(response.ResponseStream, response.ContentLength, timeout);
        }
        catch (AmazonS3Exception e) when (e is { StatusCode: HttpStatusCode.NotFound, ErrorCode: not "NoSuchBucket" })
        {
            return null;
        }
        catch (AmazonS3Exception e) when (e.StatusCode == HttpStatusCode.RequestedRangeNotSatisfiable)
        {
            return [];
        }
    }

    private protected override async Task<ListingPage<StoredObject>> ListPageAsync(
        ListingQuery query,
        string? page,
        CancellationToken timeout
    )
    {
        var request = new ListObjectsV2Request
        {
            BucketName = options.Bucket,
            Prefix = query.Prefix,
            StartAfter = page is null ? query.After : null,
            Delimiter = query.IsDelimited ? "/" : null,
            MaxKeys = pageSize,
            ContinuationToken = page,
        };
        var response = await client.ListObjectsV2Async(request, timeout);
        var objects = (response.S3Objects ?? []).Select(stored => new StoredObject(
            stored.Key,
            stored.Size ?? 0,
            TimeOf(stored.LastModified)
        ));
        return new(
            [.. objects],
            response.CommonPrefixes ?? [],
            response.IsTruncated is true ? response.NextContinuationToken ?? "" : null
        );
    }

    private protected override async Task<ListingPage<ObjectVersion>> ListVersionsPageAsync(
        ListingQuery query,
        string? page,
        CancellationToken timeout
    )
    {
        // The token consists of a version ID and a key. Only the key can contain a line break.
        var markers = page?.Split('\n', 2);
        var request = new ListVersionsRequest
        {
            BucketName = options.Bucket,
            Prefix = query.Prefix,
            KeyMarker = markers is null ? query.After : markers[1],
            VersionIdMarker = markers is [{ Length: > 0 } id, _] ? id : null,
            Delimiter = query.IsDelimited ? "/" : null,
            MaxKeys = pageSize,
        };
        var response = await client.ListVersionsAsync(request, timeout);
        var versions = (response.Versions ?? []).Select(version => new ObjectVersion(
            version.Key,
            version.VersionId,
            version.Size ?? 0,
            TimeOf(version.LastModified),
            version.IsLatest is true
        )
        {
            IsDeleteMarker = version.IsDeleteMarker is true,
        });
        return new(
            [.. versions],
            response.CommonPrefixes ?? [],
            response.IsTruncated is true ? $"{response.NextVersionIdMarker}\n{response.NextKeyMarker}" : null
        );
    }

    private protected override async Task<bool> IsVersionedAsync(CancellationToken timeout)
    {
        try
        {
            var status = (await client.GetBucketVersioningAsync(options.Bucket, timeout)).VersioningConfig?.Status;
            return status == VersionStatus.Enabled || status == VersionStatus.Suspended;
        }
        catch (AmazonS3Exception e) when (IsUnsupported(e))
        {
            return false;
        }
    }

    static DateTimeOffset TimeOf(DateTime? time) => new(time?.ToUniversalTime() ?? DateTime.MinValue, TimeSpan.Zero);

    private protected override Task RemoveAsync(string key, CancellationToken timeout) =>
        client.DeleteObjectAsync(options.Bucket, key, timeout);

    [SuppressMessage(
        "Security",
        "CA5351:Do Not Use Broken Cryptographic Algorithms",
        Justification = "The S3 protocol requires MD5 to detect corruption in transit. The agent's own hashes protect"
            + " against tampering."
    )]
    static string Digest(ReadOnlySpan<byte> content) => Convert.ToBase64String(MD5.HashData(content));

    private protected override RequestFailure? FailureOf(Exception e) => S3Errors.FailureOf(e, options, Connector);

    private protected override bool IsUnsupported(Exception e) =>
        e is AmazonS3Exception { StatusCode: HttpStatusCode.NotImplemented };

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
