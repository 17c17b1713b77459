using Xunit;

namespace Kubernetes.Tests;

/// <summary>Runs tests on real kubeadm control plane hosts. A process has one set of hosts at a time.</summary>
[CollectionDefinition(Collection, DisableParallelization = true)]
public static class KubeadmHosts
{
    /// <summary>The xunit collection of all test classes that use the hosts.</summary>
    public const string Collection = "Kubeadm";

    /// <summary>Distinguishes the hosts of shards that run at the same time.</summary>
    internal static string Name => Environment.GetEnvironmentVariable("KUBEADM_NAME") ?? "kubeadm";

    internal static string Script => Repository.At("tests/environments/kubeadm/hosts");

    /// <summary>
    /// Starts one to three empty hosts, runs the test and removes the hosts. If the test fails, their logs are added to
    /// its output.
    /// </summary>
    internal static async Task UseAsync(int count, Func<KubeadmHost[], Task> test)
    {
        Prerequisite.RequireRoot("Starting kubeadm hosts");
        KubeadmHost[] hosts = [.. Enumerable.Range(1, count).Select(number => new KubeadmHost(number))];
        // Remove any hosts that a killed run left behind.
        await RunAsync("down");
        try
        {
            foreach (var host in hosts)
                await RunAsync("up", $"{host.Number}");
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
