using System.Net;
using Amazon.Runtime;

namespace Store.Backup.Targets;

/// <summary>Classifies and explains the exceptions of the AWS SDK.</summary>
static class S3Errors
{
    /// <summary>Returns <c>null</c> if the exception does not stem from the SDK or from a response.</summary>
    public static RequestFailure? FailureOf(Exception e, LocationOptions.S3 options, ServerConnector connector) =>
        e switch
        {
            // S3 returns an error code in an XML body. A response without an error code did not come from an S3 server.
            AmazonServiceException { ErrorCode: nameof(HttpStatusCode.BadRequest) } => new(
                BackupFailure.Unreachable,
                $"the server responded with status 400{connector.SchemeHint("https")}"
            ),
            // Only this object is unavailable. Reporting a failure of the whole target would make all other backups
            // unusable too.
            AmazonServiceException { ErrorCode: "InvalidObjectState" } => new(
                BackupFailure.Damaged,
                RequestRetrier.Archived
            ),
            // Replace the SDK's message, which lists every credential source that it tried.
            (AmazonClientException or AmazonServiceException { StatusCode: default(HttpStatusCode) })
            and not AmazonUnmarshallingException
                when e.Message.Contains("credentials", StringComparison.OrdinalIgnoreCase) => new(
                BackupFailure.Misconfigured,
                $"no S3 credentials found; set {options.FlagPrefix}s3-credentials-dir to a directory that contains the"
                    + " files access-key-id and secret-access-key (s3.credentialsSecretRef on Kubernetes)"
            ),
            // There was no response, or the SDK could not parse it and included the whole body in the message.
            AmazonServiceException { StatusCode: default(HttpStatusCode) } => null,
            AmazonServiceException response when IsLocked(response) => new(
                BackupFailure.Denied,
                RequestRetrier.DescribeStatus((int)response.StatusCode, response.ErrorCode)
                    + ": the object is locked by a write-once policy"
            )
            {
                IsLocked = true,
            },
            AmazonServiceException response => new(
                KindOf(response),
                RequestRetrier.DescribeStatus((int)response.StatusCode, response.ErrorCode)
                    + HintOf(response, options.FlagPrefix)
            )
            {
                IsBusy = IsBusy(response),
            },
            AmazonClientException => new(BackupFailure.Unreachable, e.Message),
            _ => null,
        };

    /// <summary>Returns an explanation that replaces the server's untrusted error message.</summary>
    static string HintOf(AmazonServiceException response, string flagPrefix) =>
        response switch
        {
            { ErrorCode: "InvalidAccessKeyId" } => ": the server does not recognize the access key ID",
            { ErrorCode: "SignatureDoesNotMatch" } => ": the secret access key does not match the access key ID",
            { ErrorCode: "RequestTimeTooSkewed" } => ": the local clock differs too much from the server's clock",
            { ErrorCode: "AuthorizationHeaderMalformed" }
            or { StatusCode: >= HttpStatusCode.Ambiguous and < HttpStatusCode.BadRequest } =>
                $": the bucket is in a different region or at a different endpoint; specify {flagPrefix}s3-region or"
                    + $" {flagPrefix}s3-endpoint (s3.region and s3.endpoint on Kubernetes)",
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
            _ when IsBusy(response) => BackupFailure.Unreachable,
            // The KMS key of this object was disabled or deleted. Objects that use other keys are still readable.
            _ when response.ErrorCode?.StartsWith("KMS.", StringComparison.Ordinal) is true =>
                BackupFailure.Misconfigured,
            { StatusCode: HttpStatusCode.Forbidden or HttpStatusCode.Unauthorized } => BackupFailure.Denied,
            { ErrorCode: "NoSuchBucket" } => BackupFailure.Misconfigured,
            _ => BackupFailure.Unreachable,
        };

    /// <summary>
    /// Includes the conflict between concurrent conditional writes. It does not show whether either write succeeded,
    /// which only a retry finds out.
    /// </summary>
    static bool IsBusy(AmazonServiceException response) =>
        RequestFailure.IsBusyStatus((int)response.StatusCode)
        || response.ErrorCode
            is "ConditionalRequestConflict"
                or "OperationAborted"
                or "RequestTimeout"
                or "Throttling"
                or "KMS.ThrottlingException"
                or "IDPCommunicationError";

    /// <summary>Amazon S3, Ceph and MinIO have no error code for a lock, and name it only in the message.</summary>
    static bool IsLocked(AmazonServiceException response) =>
        response.ErrorCode switch
        {
            "AccessDenied" => response.Message.Contains("object lock", StringComparison.OrdinalIgnoreCase),
            "InvalidRequest" => response.Message.Contains("WORM protected", StringComparison.OrdinalIgnoreCase),
            "ObjectLocked"
            or "ObjectLockedByBucketPolicy"
            or "RetentionPolicyNotMet"
            or "ObjectUnderActiveHold"
            or "FileImmutable" => true,
            _ => false,
        };
}
