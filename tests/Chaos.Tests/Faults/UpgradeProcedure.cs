using Store.Protocol;
using Store.Protocol.Upgrades;

namespace Chaos.Tests;

/// <summary>Upgrades two of three members, rolls them back, upgrades all of them, and finalizes.</summary>
static class UpgradeProcedure
{
    const uint NextLevel = FeatureLevels.Newest + 1;

    public static IReadOnlyList<Fault> Steps =>
        [
            .. new[] { 0, 1 }.Select(host => Install("upgrade", host, Binaries.NextStore)),
            .. new[] { 0, 1 }.Select(host => Install("rollback", host, Binaries.PreviousStore)),
            .. new[] { 2, 1, 0 }.Select(host => Install("upgrade", host, Binaries.NextStore)),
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
                var call = await member.CallAsync(new FinalizeRequest { FeatureLevel = NextLevel });
                return call.Response is UpgradeStatus { FeatureLevel: NextLevel } ? null : call.ToString();
            },
            description: "the upgrade is finalized"
        );
}
