using Store.Protocol;
using Store.Protocol.Upgrades;

namespace Chaos.Tests;

/// <summary>Upgrades two of three members, rolls them back, upgrades all of them, and finalizes.</summary>
static class UpgradeProcedure
{
    public static IReadOnlyList<Fault> Steps =>
        [
            .. new[] { 0, 1 }.Select(host => Install("upgrade", host, Binaries.Store)),
            .. new[] { 0, 1 }.Select(host => Install("rollback", host, Binaries.PreviousStore)),
            .. new[] { 2, 1, 0 }.Select(host => Install("upgrade", host, Binaries.Store)),
            new("finalization", FaultKind.Host, FinalizeAsync),
        ];

    static Fault Install(string name, int index, string program) =>
        new($"{name} of m{index}", FaultKind.Host, async fault =>
        {
            var host = fault.Cluster.Hosts[index];
            host.Executable = program;
            // After a kill, one version replays the log that the other has written.
            if (fault.Random.OneIn(2))
                host.Member.Kill();
            else
                await host.Member.StopAsync();
            host.Agent.Kill();
            host.Member.Start();
            host.Agent.Start();
            await fault.Cluster.WaitUntilHealthyAsync([host]);
        });

    static Task FinalizeAsync(Injection fault) =>
        Wait.UntilAsync(
            async () =>
            {
                var member = fault.Cluster.Connect(fault.Random.Pick(fault.Cluster.Hosts));
                var call = await member.CallAsync(new FinalizeRequest { FeatureLevel = FeatureLevels.Newest });
                return call.Response is UpgradeStatus { FeatureLevel: FeatureLevels.Newest } ? null : call.ToString();
            },
            description: "the upgrade is finalized"
        );
}
