using Store.Protocol.Replication;
using Store.Replication.Following;
using Store.Replication.Sources;

namespace Store.Replication.Service;

/// <summary>
/// Calls a site back at its configured URLs. A copy of a site's disks or flags has its name and its key, so only the
/// address distinguishes the two. See docs/design/sites.md.
/// </summary>
sealed class SiteCallbacks(SourceFactory sources, IChangeTarget target)
{
    /// <summary>A primary calls every second, and each callback opens new connections.</summary>
    const long ValidityMs = 10_000;

    /// <summary>Shorter than the caller's timeout. A slower callback continues, and serves the next request.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(1.5);

    readonly List<(ulong Instance, long StartedMs, Task<Callback?> Outcome)> recent = [];

    /// <summary>Returns <c>null</c> if no member of the caller's site has responded in time.</summary>
    public async Task<Callback?> CheckAsync(SourceInfo caller, CancellationToken canceled)
    {
        var outcome = FindOrStart(caller);
        await ((Task)outcome.WaitAsync(MaxWait, canceled)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return outcome.IsCompleted ? await outcome : null;
    }

    Task<Callback?> FindOrStart(SourceInfo caller)
    {
        var nowMs = target.Now.MonotonicMs;
        lock (recent)
        {
            recent.RemoveAll(each =>
                nowMs - each.StartedMs > ValidityMs || each.Outcome is { IsCompletedSuccessfully: true, Result: null }
            );
            if (!recent.Exists(each => each.Instance == caller.Instance))
                recent.Add((caller.Instance, nowMs, Task.Run(() => CallMembersAsync(caller))));
            return recent.Find(each => each.Instance == caller.Instance).Outcome;
        }
    }

    /// <summary>One URL that leads to the caller is enough, so that a stray member cannot stop its site.</summary>
    async Task<Callback?> CallMembersAsync(SourceInfo caller)
    {
        Callback? found = null;
        await foreach (var call in Task.WhenEach(sources.Sites!.Urls[caller.Site].Select(DescribeAsync)))
        {
            if (await call is not { } state || state.Site != caller.Site)
                continue;
            if (state.Instance == caller.Instance)
                return new Callback();
            found = new Callback { OtherCluster = state };
        }
        return found;
    }

    async Task<SourceInfo?> DescribeAsync(string url)
    {
        using var member = sources.OpenSite([url]);
        try
        {
            return await member.DescribeAsync(new(), CancellationToken.None);
        }
        catch (ReplicationException)
        {
            return null;
        }
    }
}
