using Store.Node.Configuration;
using Store.Node.Loop;
using Store.State.Mvcc;

namespace Store.Node.Maintenance;

/// <summary>
/// Schedules the corruption checks in which the leader compares the data of all members. Checks run periodically and,
/// optionally, after compactions.
/// </summary>
sealed class CorruptionChecker(IntegrityOptions options, ReplicaLoop loop, TimeProvider time)
{
    Revision compared = Revision.Initial;

    public Task RunAsync(CancellationToken stopping) =>
        Task.WhenAll(
            RunPeriodicallyAsync(options.Interval, () => true, stopping),
            RunPeriodicallyAsync(options.AfterCompactionInterval, HasCompactedAgain, stopping)
        );

    async Task RunPeriodicallyAsync(TimeSpan interval, Func<bool> isDue, CancellationToken stopping)
    {
        if (interval <= TimeSpan.Zero)
            return;
        using var timer = new PeriodicTimer(interval, time);
        while (await timer.WaitForNextTickAsync(stopping))
        {
            if (loop.IsLeader && isDue())
                await loop.Content.CompareAsync(stopping);
        }
    }

    bool HasCompactedAgain()
    {
        var compacted = loop.View.Compacted;
        if (compacted <= compared)
            return false;
        compared = compacted;
        return true;
    }
}
