namespace EndToEnd.Tests;

/// <summary>
/// Reduces a failing sequence to a few steps that still reproduce the difference. Each attempt runs on two new
/// clusters.
/// </summary>
static class Shrinker
{
    public static async Task<Difference> ShrinkAsync(
        Difference difference,
        Product product,
        int members,
        int maxAttempts,
        CancellationToken cancellationToken,
        Func<Step, string, string>? tamper = null
    )
    {
        var attempts = 0;
        for (var piece = difference.Steps.Count / 2; piece >= 1 && attempts < maxAttempts; piece /= 2)
        {
            // The last step reveals the difference, so it is never removed.
            for (var start = 0; start < difference.Steps.Count - 1 && attempts < maxAttempts; attempts++)
            {
                var count = Math.Min(piece, difference.Steps.Count - 1 - start);
                var shorter = difference.Steps.Take(start).Concat(difference.Steps.Skip(start + count)).ToArray();
                // Keep the shorter sequence only if the same step still reveals the difference. Removing steps can
                // cause an unrelated difference, for example if the root user is no longer created.
                if (
                    await ReplayAsync(shorter, product, members, tamper, cancellationToken) is { } still
                    && still.Steps[^1] == difference.Steps[^1]
                )
                    difference = still;
                else
                    start += count;
            }
        }
        return difference;
    }

    static async Task<Difference?> ReplayAsync(
        IReadOnlyList<Step> steps,
        Product product,
        int members,
        Func<Step, string, string>? tamper,
        CancellationToken cancellationToken
    )
    {
        await using var run = await DifferentialRun.StartAsync(product, members, cancellationToken, tamper);
        foreach (var step in steps)
        {
            if (await run.ExecuteAsync(step) is { } difference)
                return difference;
        }
        return await run.FinishAsync();
    }
}
