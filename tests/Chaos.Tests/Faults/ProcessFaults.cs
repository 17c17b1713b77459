namespace Chaos.Tests;

static class ProcessFaults
{
    public static async Task KillAsync(Injection fault)
    {
        var hosts = await fault.ChooseHostsAsync();
        Each(hosts, host => host.Member.Kill());
        await fault.HoldAsync();
        await StartAsync(fault, hosts);
    }

    public static async Task PauseAsync(Injection fault)
    {
        var hosts = await fault.ChooseHostsAsync();
        Each(hosts, host => host.Member.Pause());
        await fault.HoldAsync();
        Each(hosts, host => host.Member.Resume());
    }

    public static async Task RestartInTurnAsync(Injection fault)
    {
        foreach (var host in fault.Random.Shuffled(fault.Cluster.Hosts))
        {
            fault.Note($"{host}");
            await host.Member.StopAsync();
            host.Member.Start();
            await fault.Cluster.WaitUntilHealthyAsync([host]);
        }
    }

    public static async Task CutPowerAsync(Injection fault)
    {
        var hosts = await fault.ChooseHostsAsync();
        await RebootAsync(hosts);
        await fault.HoldAsync();
        await StartAsync(fault, hosts);
    }

    public static async Task CutAllPowerAsync(Injection fault)
    {
        await RebootAsync(fault.Cluster.Hosts);
        await StartAsync(fault, fault.Cluster.Hosts);
    }

    /// <summary>Kills all members. One returns so much earlier that it stops waiting for a leader.</summary>
    public static async Task RestartAloneAsync(Injection fault)
    {
        var first = await fault.ChooseHostAsync();
        Each(fault.Cluster.Hosts, host => host.Member.Kill());
        first.Member.Start();
        await fault.Random.DelayAsync(6, 7);
        Each(fault.Cluster.Hosts, host => host.Member.Start());
    }

    /// <summary>The offset stays within the validity of the certificates, and remains until the next jump.</summary>
    public static Task JumpClockAsync(Injection fault)
    {
        var offset = fault.Random.Seconds(-1, 1) * fault.Random.Pick([0, 100, 50_000]);
        fault.Note($"{fault.Cluster.Hosts[0]} is off by {offset.TotalSeconds:F0} s");
        fault.Cluster.Hosts[0].Clock!.SetOffset(offset);
        return Task.CompletedTask;
    }

    public static async Task KillAgentAsync(Injection fault)
    {
        var host = await fault.ChooseHostAsync();
        host.Agent.Kill();
        host.Agent.Start();
    }

    /// <summary>All members stop before any disk does, so that none of them can react to the power loss.</summary>
    static async Task RebootAsync(IReadOnlyList<Host> hosts)
    {
        Each(hosts, host => host.Member.Pause());
        Each(hosts, host => host.Disk.CutPower());
        Each(hosts, host => host.Member.Kill());
        await Task.WhenAll(hosts.Select(host => host.Disk.RemountAsync()));
    }

    /// <summary>Starts the members, and sometimes cuts their power again while they recover.</summary>
    static async Task StartAsync(Injection fault, IReadOnlyList<Host> hosts)
    {
        Each(hosts, host => host.Member.Start());
        if (!fault.Random.OneIn(3))
            return;
        await fault.Random.DelayAsync(0, 1);
        fault.Note("power loss during the restart");
        await RebootAsync(hosts);
        await StartAsync(fault, hosts);
    }

    static void Each(IEnumerable<Host> hosts, Action<Host> action)
    {
        foreach (var host in hosts)
            action(host);
    }
}
