using System.Diagnostics;
using Store.Migrate;

namespace Store.Kubeadm;

/// <summary>Reports the steps of a migration, and what it is waiting for.</summary>
sealed class StepReporter(Action<string> write, CancellationToken stopping)
{
    /// <summary>
    /// Allows for the kubelet's slowest path, on which two API requests time out before a pod starts.
    /// </summary>
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(3);

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100),
        IdlePollInterval = TimeSpan.FromMilliseconds(250),
        FirstNotice = TimeSpan.FromSeconds(5),
        NoticeInterval = TimeSpan.FromSeconds(30);

    public CancellationToken Stopping => stopping;

    public StepReporter CanceledBy(CancellationToken cancellation) => new(write, cancellation);

    public void Step(string name, string text) => write($"[{name}] {text}");

    public void Warn(string? problem)
    {
        if (problem is not null)
            Step("warning", problem);
    }

    /// <inheritdoc cref="WaitAsync(string, Func{Task{string}}, TimeSpan?)"/>
    public Task WaitAsync(string subject, Func<Task<bool>> condition, TimeSpan? timeout = null) =>
        WaitAsync(subject, async () => await condition() ? null : "", timeout);

    /// <summary>Waits for a condition. Retries if a member or the API server returns an error.</summary>
    /// <param name="subject">Completes the sentence "waiting for ...".</param>
    /// <param name="obstacle">Returns <c>null</c> if the condition holds, and otherwise the reason, if known.</param>
    /// <exception cref="MigrationException">The timeout has elapsed.</exception>
    public async Task WaitAsync(string subject, Func<Task<string?>> obstacle, TimeSpan? timeout = null)
    {
        var clock = Stopwatch.StartNew();
        var nextNotice = FirstNotice;
        var limit = timeout ?? DefaultTimeout;
        while (await CheckAsync(obstacle) is { } reason)
        {
            var text = reason == "" ? subject : $"{subject}: {reason}";
            if (limit != Timeout.InfiniteTimeSpan && clock.Elapsed > limit)
                throw new MigrationException($"timed out waiting for {text}");
            if (clock.Elapsed > nextNotice)
            {
                Step("wait", $"waiting for {text}");
                nextNotice = clock.Elapsed + NoticeInterval;
            }
            await Task.Delay(clock.Elapsed < FirstNotice ? PollInterval : IdlePollInterval, stopping);
        }
    }

    /// <summary>Repeats an idempotent request until it succeeds.</summary>
    public Task RetryAsync(string subject, Func<Task> request, TimeSpan? timeout = null) =>
        WaitAsync(
            subject,
            async () =>
            {
                await request();
                return true;
            },
            timeout
        );

    static async Task<string?> CheckAsync(Func<Task<string?>> obstacle)
    {
        try
        {
            return await obstacle();
        }
        catch (RequestFailedException e)
        {
            return e.Message;
        }
    }
}

/// <summary>Represents a failed request to a member or to the API server. The request can be repeated.</summary>
sealed class RequestFailedException(string message) : IOException(message);
