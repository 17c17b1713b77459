namespace Chaos.Tests;

/// <summary>Watches a prefix, and resumes on a random member from the last event or progress notification.</summary>
sealed class Watcher(Prefix prefix)
{
    /// <summary>The revision at which to resume, or 0 for the member's current revision.</summary>
    long next;

    public async Task StepAsync(Client client)
    {
        var random = client.Random;
        if (random.OneIn(5))
            next = random.OneIn(2) ? 0 : Math.Max(0, next - random.Next(500));
        var request = new WatchCreateRequest
        {
            Key = prefix.Key,
            RangeEnd = prefix.End,
            StartRevision = next,
            PrevKv = random.OneIn(2),
            ProgressNotify = true,
        };
        await client
            .Connect()
            .WatchAsync(
                request,
                random.Seconds(0.2, 6),
                response =>
                {
                    if (response.Canceled)
                        next = response.CompactRevision;
                    else if (!response.Created)
                        next = WatchCheck.PositionAfter(response) + 1;
                    return random.OneIn(10);
                },
                requiresLeader: random.OneIn(2)
            );
        await random.DelayAsync(0, 0.1);
    }
}
