using Store.Telemetry.Throttling;

namespace Store.Backup.Targets;

/// <summary>
/// Runs a storage request with a timeout, and retries transient failures a few times. Each attempt includes reading the
/// response body.
/// </summary>
/// <param name="requestTimeout">The timeout for one request, including its body.</param>
/// <param name="connector">Describes failures that occur before a response is received.</param>
/// <param name="failureOf">
/// A function that classifies and describes the SDK's other exceptions, or returns <c>null</c> for an unknown
/// exception. The SDKs can throw any type of exception for a malformed response. Only the first line of the message is
/// reported.
/// </param>
sealed class RequestRetrier(
    string location,
    TimeSpan requestTimeout,
    TimeSpan initialRetryDelay,
    ServerConnector connector,
    Func<Exception, (BackupFailure Failure, string Message)?> failureOf
)
{
    const int Attempts = 4;
    const int MaxCodeLength = 48;
    const string MalformedResponse = "the response is malformed; check that the endpoint is an object storage server";

    /// <summary>The error message for an object that exists but is in an archive storage tier.</summary>
    public const string Archived =
        "a backup was moved to an archive storage tier and cannot be read; restore it from the archive, and make sure"
        + " that no lifecycle rule moves or deletes backups";

    /// <summary>Runs a request with retries.</summary>
    /// <param name="request">Sends the request. Its token is canceled when the timeout expires.</param>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> request, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(requestTimeout);
            try
            {
                return await request(limit.Token);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested && FailureOf(e) is { } error)
            {
                if (error.Failure != BackupFailure.Unreachable || attempt == Attempts)
                    throw new BackupException(
                        error.Failure,
                        $"{location}: {error.Message.Split('\n')[0].TrimEnd()}",
                        e
                    );
            }
            await Task.Delay(new Backoff(initialRetryDelay, TimeSpan.MaxValue).Delay(attempt - 1), cancellationToken);
        }
    }

    /// <summary>
    /// Describes an error response using only its HTTP status and error code. The body is omitted, so that the agent's
    /// status cannot expose content from a user-specified address.
    /// </summary>
    public static string DescribeStatus(int status, string? code) =>
        status is >= 200 and < 300 ? MalformedResponse
        : IsCode(code) ? $"{code} ({status})"
        : $"the server responded with status {status}";

    static bool IsCode(string? code) =>
        code is { Length: > 0 and <= MaxCodeLength }
        && code.Replace("KMS.", "", StringComparison.Ordinal).All(char.IsAsciiLetterOrDigit);

    (BackupFailure Failure, string Message)? FailureOf(Exception e) =>
        e switch
        {
            BackupException => null,
            OperationCanceledException { InnerException: not TimeoutException } => (
                BackupFailure.Unreachable,
                $"no response within {requestTimeout.TotalSeconds} s"
            ),
            _ => failureOf(e) ?? connector.FailureOf(e) ?? (BackupFailure.Unreachable, MalformedResponse),
        };
}
