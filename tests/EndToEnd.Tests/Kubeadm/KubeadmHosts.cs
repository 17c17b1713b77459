using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Runs tests on real kubeadm control plane hosts. Only one set of hosts can exist on a machine.</summary>
[CollectionDefinition(Collection, DisableParallelization = true)]
public static class KubeadmHosts
{
    /// <summary>The xunit collection of all test classes that use the hosts.</summary>
    public const string Collection = "Kubeadm";

    /// <summary>
    /// By default, all pods together get the CPU share of one process, so other tests would starve them.
    /// </summary>
    const string CpuShares = "/sys/fs/cgroup/cpu/kubeadm-hosts/cpu.shares";

    internal static string Script => Path.Combine(Binaries.KubeadmScripts!, "hosts");

    /// <summary>
    /// Starts one to three empty hosts, runs the test and removes the hosts. If the test fails, their logs are added to
    /// its output. The test is skipped if the setup scripts are missing.
    /// </summary>
    internal static async Task UseAsync(int count, Func<KubeadmHost[], Task> test)
    {
        Assert.SkipUnless(Binaries.KubeadmScripts is not null, "requires the setup scripts in ../shared/kubeadm");
        KubeadmHost[] hosts = [.. Enumerable.Range(1, count).Select(number => new KubeadmHost(number))];
        // Remove any hosts that a killed run left behind.
        await RunAsync("down");
        try
        {
            foreach (var host in hosts)
                await RunAsync("up", $"{host.Number}");
            if (File.Exists(CpuShares))
                await File.WriteAllTextAsync(CpuShares, "8192", TestContext.Current.CancellationToken);
            await test(hosts);
        }
        catch
        {
            foreach (var host in hosts)
                TestContext.Current.TestOutputHelper?.WriteLine($"==== {host.Name}\n{await host.LogsAsync()}");
            throw;
        }
        finally
        {
            await RunAsync("down");
        }
    }

    internal static async Task RunAsync(params string[] arguments) =>
        (await Shell.RunAsync(Script, arguments, null, TimeSpan.FromMinutes(10))).Succeeded();
}
