using System.Diagnostics;
using System.Runtime.CompilerServices;
using Xunit;

namespace Testing;

/// <summary>Polls for a condition that another thread or process brings about.</summary>
/// <remarks>
/// Every method throws <see cref="TimeoutException"/> with the source text of the condition. The default timeout only
/// ends a test that hangs. A test that asserts a duration passes its own.
/// </remarks>
public static class Wait
{
    public static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(2);

    const double MinPauseMilliseconds = 1;
    const double MaxPauseMilliseconds = 500;

    /// <summary>The pause as a part of the time waited so far. Short waits are precise, and long ones cheap.</summary>
    const double PauseRatio = 0.05;

    public static Task UntilAsync(
        Func<bool> condition,
        TimeSpan? within = null,
        [CallerArgumentExpression(nameof(condition))] string description = ""
    ) => UntilAsync(() => Task.FromResult(condition()), within, description);

    public static Task UntilAsync(
        Func<Task<bool>> condition,
        TimeSpan? within = null,
        [CallerArgumentExpression(nameof(condition))] string description = ""
    ) => ForAsync(condition, isMet => isMet, within, description);

    /// <summary>Waits until a check finds no problem.</summary>
    /// <param name="findProblem">Returns <c>null</c> on success, and otherwise details for the failure message.</param>
    public static Task UntilAsync(
        Func<Task<string?>> findProblem,
        TimeSpan? within = null,
        [CallerArgumentExpression(nameof(findProblem))] string description = ""
    ) => ForAsync(findProblem, problem => problem is null, within, description);

    /// <summary>Returns the first observed value that satisfies the condition.</summary>
    /// <param name="isTransient">Selects the exceptions of <paramref name="observe"/> that mean "not yet".</param>
    public static async Task<T> ForAsync<T>(
        Func<Task<T>> observe,
        Func<T, bool> condition,
        TimeSpan? within = null,
        [CallerArgumentExpression(nameof(condition))] string description = "",
        Func<Exception, bool>? isTransient = null
    )
    {
        var cancellationToken = TestContext.Current.CancellationToken;
        var (waited, timeout) = (Stopwatch.StartNew(), within ?? DefaultTimeout);
        while (true)
        {
            object? last;
            try
            {
                var value = await observe();
                if (condition(value))
                    return value;
                last = value;
            }
            catch (Exception e) when (!cancellationToken.IsCancellationRequested && isTransient?.Invoke(e) == true)
            {
                last = e.Message;
            }
            if (waited.Elapsed > timeout)
                throw new TimeoutException(
                    $"Timed out after {timeout.TotalSeconds} s waiting for: {description}\nLast observed: {last}"
                );
            var pause = Math.Clamp(waited.ElapsedMilliseconds * PauseRatio, MinPauseMilliseconds, MaxPauseMilliseconds);
            await Task.Delay(TimeSpan.FromMilliseconds(pause), cancellationToken);
        }
    }
}
