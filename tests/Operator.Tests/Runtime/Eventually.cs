using System.Diagnostics;
using Xunit;

namespace Operator.Tests;

static class Eventually
{
    /// <summary>
    /// Polls the condition every few milliseconds for up to 30 seconds, while the code under test runs on other
    /// threads.
    /// </summary>
    public static async Task True(Func<bool> condition)
    {
        var started = Stopwatch.GetTimestamp();
        while (!condition())
        {
            Assert.True(
                Stopwatch.GetElapsedTime(started) < TimeSpan.FromSeconds(30),
                "the condition was not met within 30 s"
            );
            await Task.Delay(5, TestContext.Current.CancellationToken);
        }
    }
}
