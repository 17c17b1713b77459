namespace Store.Server;

/// <summary>
/// CPU time by thread, and how long each wanted a processor and had none, from what Linux counts anyway: needs no
/// right, and costs nothing while it lasts.
/// </summary>
static class ThreadProfile
{
    public static async Task<byte[]> TakeAsync(TimeSpan duration, CancellationToken cancellationToken)
    {
        var started = DateTimeOffset.UtcNow;
        var before = ThreadList.Threads().ToDictionary(thread => thread.Id);
        await Task.Delay(duration, cancellationToken);
        var profile = new ProfileWriter(started, duration);
        foreach (var thread in ThreadList.Threads())
        {
            var former = before.GetValueOrDefault(thread.Id);
            var (cpu, denied) = (
                TimeSpan.FromSeconds(thread.CpuSeconds - former.CpuSeconds),
                TimeSpan.FromSeconds(thread.DeniedSeconds - former.DeniedSeconds)
            );
            if (cpu > TimeSpan.Zero || denied > TimeSpan.Zero)
                profile.Add([thread.Name], cpu, denied);
        }

        return profile.Write();
    }
}
