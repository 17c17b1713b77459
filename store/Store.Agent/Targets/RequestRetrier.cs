using Store.Telemetry.Throttling;

namespace Store.Agent.Targets;

/// <summary>
/// Runs a storage request, including its response body, with a timeout, and retries transient failures a few times.
/// </summary>
/// <param name="requestMax">For one request with its body.</param>
/// <param name="connections">Say what went wrong before there was an answer.</param>
/// <param name="failureOf">What went wrong and how to say it, of what else the server's client throws. Null for what
/// nobody foresaw: its clients throw anything where an answer is not what they expect. The first line is told.</param>
sealed class RequestRetrier(
    string location,
    TimeSpan requestMax,
    TimeSpan firstPause,
    ServerConnector connections,
    Func<Exception, (BackupFailure Failure, string Message)?> failureOf
)
{
    const int Attempts = 4;
    const int CodeLengthMax = 48;
    const string NotUnderstood = "the answer cannot be understood; does a server of objects answer there?";

    /// <summary>What to say of an object that the server has, and gives to nobody.</summary>
    public const string Archived =
        "a backup was moved to an archive, from which nothing can be read; bring it back from there, and let no"
        + " lifecycle rule move or delete backups";

    /// <param name="request">Given the end of its time.</param>
    public async Task<T> RunAsync<T>(Func<CancellationToken, Task<T>> request, CancellationToken cancellationToken)
    {
        for (var attempt = 1; ; attempt++)
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
            limit.CancelAfter(requestMax);
            try
            {
                return await request(limit.Token);
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested && FailureOf(e) is { } wrong)
            {
                if (wrong.Failure != BackupFailure.Unreachable || attempt == Attempts)
                    throw new BackupException(
                        wrong.Failure,
                        $"{location}: {wrong.Message.Split('\n')[0].TrimEnd()}",
                        e
                    );
            }
            await Task.Delay(new Backoff(firstPause, TimeSpan.MaxValue).Delay(attempt - 1), cancellationToken);
        }
    }

    /// <summary>By the server's code, without any other word of it: who reads a status is not to read what stands at an
    /// address that somebody else has named.</summary>
    public static string DescribeStatus(int status, string? code) =>
        status is >= 200 and < 300 ? NotUnderstood
        : IsCode(code) ? $"{code} ({status})"
        : $"the server answered with status {status}";

    static bool IsCode(string? code) =>
        code is { Length: > 0 and <= CodeLengthMax }
        && code.Replace("KMS.", "", StringComparison.Ordinal).All(char.IsAsciiLetterOrDigit);

    (BackupFailure Failure, string Message)? FailureOf(Exception e) =>
        e switch
        {
            BackupException => null,
            OperationCanceledException { InnerException: not TimeoutException } => (
                BackupFailure.Unreachable,
                $"no answer within {requestMax.TotalSeconds} s"
            ),
            _ => failureOf(e) ?? connections.FailureOf(e) ?? (BackupFailure.Unreachable, NotUnderstood),
        };
}
