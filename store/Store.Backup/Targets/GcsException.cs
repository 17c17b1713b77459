using System.Net;
using System.Text.Json;
using System.Xml;

namespace Store.Backup.Targets;

/// <summary>A failed request to Google Cloud Storage or to one of Google's token services.</summary>
sealed class GcsException(RequestFailure failure) : Exception(failure.Message)
{
    public RequestFailure Failure { get; } = failure;

    /// <summary>The status of the response from Cloud Storage, if there was one.</summary>
    public HttpStatusCode? Status { get; private init; }

    /// <summary>The error code of the XML API, or the reason of the JSON API.</summary>
    public string? Code { get; private init; }

    /// <summary>Classifies an error response from Cloud Storage.</summary>
    /// <param name="schemeHint">The suffix for the message if the response suggests a wrong URL scheme.</param>
    public static GcsException From(HttpStatusCode status, string body, string schemeHint)
    {
        var code = CodeOf(body);
        var message = RequestRetrier.DescribeStatus((int)status, code);
        RequestFailure failure = (status, code) switch
        {
            (_, "RetentionPolicyNotMet" or "ObjectUnderActiveHold") => new(
                BackupFailure.Denied,
                $"{message}: the object is locked by a write-once policy"
            )
            {
                IsLocked = true,
            },
            (HttpStatusCode.Unauthorized or HttpStatusCode.Forbidden, _) => new(BackupFailure.Denied, message),
            (HttpStatusCode.InsufficientStorage or HttpStatusCode.RequestEntityTooLarge, _) => new(
                BackupFailure.Full,
                message
            ),
            // The JSON API is used only for requests about the bucket.
            (_, "NoSuchBucket" or "notFound") => new(BackupFailure.Misconfigured, $"{message}: no such bucket"),
            (_, "InvalidBucketName" or "UserProjectMissing") => new(BackupFailure.Misconfigured, message),
            (HttpStatusCode.BadRequest, null) => new(BackupFailure.Unreachable, message + schemeHint),
            _ => new(BackupFailure.Unreachable, message) { IsBusy = RequestFailure.IsBusyStatus((int)status) },
        };
        return new(failure) { Status = status, Code = code };
    }

    static string? CodeOf(string body)
    {
        try
        {
            if (body.StartsWith('{'))
                return
                    JsonSerializer.Deserialize(body, GcsJson.Default.GcsErrorResponse)?.Error?.Errors is [var first, ..]
                    ? first?.Reason
                    : null;
            using var reader = XmlReader.Create(new StringReader(body));
            return reader.ReadToFollowing("Code") ? reader.ReadElementContentAsString() : null;
        }
        catch (Exception e) when (e is JsonException or XmlException)
        {
            return null;
        }
    }
}
