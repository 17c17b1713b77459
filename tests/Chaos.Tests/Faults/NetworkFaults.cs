namespace Chaos.Tests;

static class NetworkFaults
{
    const string Drop = "-j DROP";

    public static async Task PartitionAsync(Injection fault)
    {
        var side = await fault.ChooseHostsAsync();
        await FilterAsync(fault, Drop, (from, to) => side.Contains(from) != side.Contains(to));
    }

    /// <summary>Isolates a member, and asks it about a write that the others have acknowledged since.</summary>
    public static async Task QueryStaleMemberAsync(Injection fault)
    {
        var stale = await fault.ChooseHostAsync();
        var writer = new Client(fault.Cluster, Users.App, fault.Random.Fork())
        {
            Home = fault.Random.Pick([.. fault.Cluster.Hosts.Except([stale])]),
        };
        await FilterAsync(
            fault,
            Drop,
            (from, to) => from == stale || to == stale,
            () => KeyRequests.ReadAfterWriteAsync(writer, stale)
        );
    }

    /// <summary>Drops a host's packets in one direction, or only the connections that are opened to it.</summary>
    public static async Task PartitionOneWayAsync(Injection fault)
    {
        var host = await fault.ChooseHostAsync();
        var isInbound = fault.Random.OneIn(2);
        var rule = fault.Random.OneIn(2) ? Drop : $"--dport 2380 {Drop}";
        await FilterAsync(fault, rule, (from, to) => (isInbound ? to : from) == host);
    }

    /// <summary>Leaves a chain of hosts, in which each reaches only its neighbors.</summary>
    public static Task CutLinksAsync(Injection fault)
    {
        var chain = fault.Random.Shuffled(fault.Cluster.Hosts).ToList();
        return FilterAsync(fault, Drop, (from, to) => Math.Abs(chain.IndexOf(from) - chain.IndexOf(to)) > 1);
    }

    public static Task LosePacketsAsync(Injection fault) =>
        FilterAsync(fault, $"-m statistic --mode random --probability 0.2 {Drop}", (_, _) => true);

    public static Task ResetConnectionsAsync(Injection fault) =>
        FilterAsync(fault, "-m statistic --mode random --probability 0.01 -j REJECT --reject-with tcp-reset", (_, _) =>
            true
        );

    /// <param name="meanwhile">What happens until the network heals, or <c>null</c> to wait for a random time.</param>
    static async Task FilterAsync(
        Injection fault,
        string rule,
        Func<Host, Host, bool> isAffected,
        Func<Task>? meanwhile = null
    )
    {
        var hosts = fault.Cluster.Hosts;
        var links = hosts
            .SelectMany(_ => hosts, (from, to) => (From: from, To: to))
            .Where(link => link.From != link.To && isAffected(link.From, link.To))
            .ToList();
        fault.Note($"{rule} on {string.Join(' ', links.Select(link => $"{link.From}>{link.To}"))}");
        foreach (var (from, to) in links)
            await fault.Cluster.Network.FilterAsync(from.Index, to.Index, rule);
        await (meanwhile?.Invoke() ?? fault.HoldAsync());
        await fault.Cluster.Network.HealAsync();
    }
}
