using System.Diagnostics;
using Store.Client;
using Store.Protocol;
using Store.Telemetry.Throttling;

namespace Store.Backup.Targets;

/// <summary>
/// Runs a storage request with a timeout, and retries transient failures. Each attempt includes reading the response
/// body.
/// </summary>
/// <remarks>
/// Every transient failure gets a few attempts. <see cref="LocationOptions.Server.Patience"/> extends them only if the
/// server reports that it is busy, or if the connection fails to a server that has responded before. Otherwise, the
/// likely cause is a wrong setting.
/// </remarks>
/// <param name="connector">Describes failures that occur before a response is received.</param>
/// <param name="failureOf">
/// A function that classifies and describes the SDK's other exceptions, or returns <c>null</c> for an unknown
/// exception. The SDKs can throw any type of exception for a malformed response.
/// </param>
sealed class RequestRetrier(
    string location,
    LocationOptions.Server options,
    ServerConnector connector,
    Func<Exception, RequestFailure?> failureOf
)
{
    const int Attempts = 4;
    const int MaxCodeLength = 48;
    const string MalformedResponse = "the response is malformed; check that the endpoint is an object storage server";

    /// <summary>The error message for an object that exists but is in an archive storage tier.</summary>
    public const string Archived =
        "a backup was moved to an archive storage tier and cannot be read; restore it from the archive, and make sure"
        + " that no lifecycle rule moves or deletes backups";

    static readonly TimeSpan MaxDelay = TimeSpan.FromSeconds(10),
        NoticeInterval = TimeSpan.FromSeconds(10);

    readonly Lock gate = new();
    long? lastNotice;
    volatile bool hasAnswered;

    /// <summary>Runs a request with retries.</summary>
    /// <param name="request">Sends the request. Its token is canceled when the timeout expires.</param>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> request, CancellationToken cancellationToken)
    {
        var started = Stopwatch.GetTimestamp();
        for (var attempt = 1; ; attempt++)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(options.RequestTimeout);
            try
            {
                var result = await request(limit.Token);
                hasAnswered = true;
                return result;
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested && e is not BackupException)
            {
                var (failure, canWait) = Classify(e);
                var message = $"{location}: {failure.Message.Split('\n')[0].TrimEnd()}";
                var remaining = canWait ? options.Patience - Stopwatch.GetElapsedTime(started) : TimeSpan.Zero;
                if (failure.Kind != BackupFailure.Unreachable || (attempt >= Attempts && remaining <= TimeSpan.Zero))
                    throw new BackupException(failure.Kind, message, e) { IsLocked = failure.IsLocked };
                if (attempt >= Attempts)
                    Notify(message, remaining);
            }
            await Task.Delay(new Backoff(options.InitialRetryDelay, MaxDelay).Delay(attempt - 1), cancellationToken);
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

    (RequestFailure Failure, bool CanWait) Classify(Exception e)
    {
        if (e is OperationCanceledException { InnerException: not TimeoutException })
            return (
                new(BackupFailure.Unreachable, $"no response within {options.RequestTimeout.TotalSeconds} s"),
                hasAnswered
            );
        if (failureOf(e) is { } response)
        {
            if (response.IsBusy)
                hasAnswered = true;
            return (response, response.IsBusy);
        }
        return connector.FailureOf(e) is var (kind, message)
            ? (new(kind, message), hasAnswered)
            : (new(BackupFailure.Unreachable, MalformedResponse), false);
    }

    /// <summary>Reports a wait, but only once in a while however many requests are waiting.</summary>
    void Notify(string message, TimeSpan remaining)
    {
        lock (gate)
        {
            if (lastNotice is { } last && Stopwatch.GetElapsedTime(last) < NoticeInterval)
                return;
            lastNotice = Stopwatch.GetTimestamp();
        }
        var rounded = TimeSpan.FromSeconds(Math.Ceiling(remaining.TotalSeconds));
        options.OnWait?.Invoke(UntrustedText.Line($"{message}; retrying for up to {GoDuration.Format(rounded)}"));
    }
}
