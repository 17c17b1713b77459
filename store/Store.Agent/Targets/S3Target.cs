using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Security.Cryptography;
using Amazon;
using Amazon.Runtime;
using Amazon.S3;
using Amazon.S3.Model;

namespace Store.Agent.Targets;

/// <summary>
/// A bucket of S3, or of a server that speaks like it.
/// </summary>
/// <remarks>
/// Other servers than Amazon's often refuse the checksums that its client adds by itself. They get Content-MD5, which
/// all of them know, and which buckets with Object Lock demand. A manifest is put with If-None-Match. A server that
/// does not know it overwrites, which does no harm: names are never used twice.
/// </remarks>
public sealed class S3Target : ObjectStoreTarget
{
    readonly LocationOptions.S3 options;
    readonly int pageMax;
    readonly AmazonS3Client client;

    /// <param name="pageMax">The number of objects in one page of a listing.</param>
    public S3Target(LocationOptions.S3 options, int pageMax = 1000)
        : base($"s3://{options.Bucket}/{options.Prefix}", options, ConnectorFor(options))
    {
        this.options = options;
        this.pageMax = pageMax;
        var config = new AmazonS3Config
        {
            ForcePathStyle = options.PathStyle,
            Timeout = options.RequestMax,
            // Repeated here, where the body of an answer is part of it.
            MaxErrorRetry = 0,
            HttpClientFactory = new Clients(Connector, options),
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
            options.CredentialsFolder is { } folder ? new(new MountedCredentials(folder), config)
            : WebIdentityCredentials.FromEnvironment(Environment.GetEnvironmentVariable) is { } identity
                ? new(identity, config)
            : new(config);
    }

    public override void Dispose() => client.Dispose();

    static ServerConnector ConnectorFor(LocationOptions.S3 options) =>
        new(
            options.Endpoint,
            options.CaFile,
            "give its authority with --s3-cacert (on Kubernetes the field is s3.caSecretRef)",
            options.PathStyle || options.Endpoint is null
                ? null
                : "most servers want the bucket in the path: add --s3-path-style (on Kubernetes the field is"
                    + " s3.pathStyle)"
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
            InputStream = new MemoryStream(content.ToArray(), writable: false),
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
            MaxKeys = pageMax,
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
        Justification = "The protocol wants it against damage on the way. Against forgery there are the agent's own"
            + " hashes."
    )]
    static string Digest(ReadOnlySpan<byte> content) => Convert.ToBase64String(MD5.HashData(content));

    private protected override (BackupFailure, string)? FailureOf(Exception e) =>
        e switch
        {
            // S3 names its error in XML. Who does not is something else.
            AmazonServiceException { ErrorCode: nameof(HttpStatusCode.BadRequest) } => (
                BackupFailure.Unreachable,
                $"the server answered with status 400{Connector.SchemeHint("https")}"
            ),
            // That one is lost for now. A failure of the place would keep all others from being used, too.
            AmazonServiceException { ErrorCode: "InvalidObjectState" } => (
                BackupFailure.Damaged,
                RequestRetrier.Archived
            ),
            // Amazon's client lists each place where it looked.
            (AmazonClientException or AmazonServiceException { StatusCode: default(HttpStatusCode) })
            and not AmazonUnmarshallingException
                when e.Message.Contains("credentials", StringComparison.OrdinalIgnoreCase) => (
                BackupFailure.Misconfigured,
                "there are no credentials; give a folder with access-key-id and secret-access-key as"
                    + " --s3-credentials-dir (on Kubernetes the field is s3.credentialsSecretRef)"
            ),
            // No answer, or none that its client could read, which then has all of it in the message.
            AmazonServiceException { StatusCode: default(HttpStatusCode) } => null,
            AmazonServiceException answer => (
                KindOf(answer),
                RequestRetrier.DescribeStatus((int)answer.StatusCode, answer.ErrorCode) + HintOf(answer)
            ),
            AmazonClientException => (BackupFailure.Unreachable, e.Message),
            _ => null,
        };

    /// <summary>In place of the server's own words.</summary>
    static string HintOf(AmazonServiceException answer) =>
        answer switch
        {
            { ErrorCode: "InvalidAccessKeyId" } => ": the server does not know the access key",
            { ErrorCode: "SignatureDoesNotMatch" } => ": the secret key is not that of the access key",
            { ErrorCode: "RequestTimeTooSkewed" } => ": this machine's clock and the server's differ",
            { ErrorCode: "AuthorizationHeaderMalformed" }
            or { StatusCode: >= HttpStatusCode.Ambiguous and < HttpStatusCode.BadRequest } =>
                ": the bucket is in another region, or behind another endpoint; give --s3-region or --s3-endpoint (on"
                    + " Kubernetes the fields are s3.region and s3.endpoint)",
            _ => "",
        };

    /// <summary>A server may refuse by quota with the status of a permission that is missing.</summary>
    static BackupFailure KindOf(AmazonServiceException answer) =>
        answer switch
        {
            {
                ErrorCode: "QuotaExceeded"
                    or "EntityTooLarge"
                    or "XMinioStorageFull"
                    or "XMinioAdminBucketQuotaExceeded"
            }
            or { StatusCode: HttpStatusCode.InsufficientStorage } => BackupFailure.Full,
            // The key that the server encrypted with was disabled or deleted: what has another one is still there.
            _ when answer.ErrorCode?.StartsWith("KMS.", StringComparison.Ordinal) is true =>
                BackupFailure.Misconfigured,
            { StatusCode: HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized } => BackupFailure.Denied,
            { ErrorCode: "NoSuchBucket" } => BackupFailure.Misconfigured,
            _ => BackupFailure.Unreachable,
        };

    sealed class Clients(ServerConnector connections, LocationOptions.S3 options) : HttpClientFactory
    {
        public override HttpClient CreateHttpClient(IClientConfig clientConfig) =>
            new(new BoundedResponseHandler(connections.Handler(options.RequestMax / 6), options.Endpoint is null))
            {
                Timeout = Timeout.InfiniteTimeSpan,
            };
    }

    /// <summary>The keys of a mounted secret, read anew for each request: when they are replaced, no restart is
    /// needed.</summary>
    sealed class MountedCredentials(string folder) : AWSCredentials
    {
        public override ImmutableCredentials GetCredentials() =>
            new(Read("access-key-id")!, Read("secret-access-key")!, Read("session-token", orNull: true));

        string? Read(string name, bool orNull = false)
        {
            var path = Path.Combine(folder, name);
            if (orNull && !File.Exists(path))
                return null;
            try
            {
                if (File.ReadAllText(path).Trim() is { Length: > 0 } text)
                    return text;
                // Amazon's client refuses an empty key with an exception that nobody expects.
                return orNull
                    ? null
                    : throw new BackupException(
                        BackupFailure.Misconfigured,
                        $"{path} is empty; write the key into it (on Kubernetes into the Secret)"
                    );
            }
            catch (Exception e) when (e is FileNotFoundException or DirectoryNotFoundException)
            {
                throw new BackupException(
                    BackupFailure.Misconfigured,
                    $"{path} is not there; the folder needs a file access-key-id and a file secret-access-key,"
                        + " each with the key alone (on Kubernetes the Secret needs these keys)",
                    e
                );
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                throw new BackupException(
                    BackupFailure.Misconfigured,
                    $"{path}: credentials cannot be read: {e.Message}; the folder needs access-key-id and"
                        + " secret-access-key",
                    e
                );
            }
        }
    }
}
