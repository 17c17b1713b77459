using System.Diagnostics;
using System.Text.Json.Nodes;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>
/// Replaces the installed operator with a local process, which can be killed without a container's restart backoff.
/// </summary>
[Collection<KubernetesInstallation>]
public sealed class KubernetesMoveCrashTests(ITestOutputHelper output)
{
    const string Plane = "crashing",
        OperatorNamespace = "store-system";

    [Fact]
    [Soak(Shard.KubernetesTenants)]
    public async Task An_API_server_runs_through_a_move_while_the_operator_is_killed_at_every_write()
    {
        var plane = new MovingControlPlane(Plane, output);
        await plane.RunAsync(async request =>
        {
            var spec = (await Kubectl.GetAsync("deployment", "store-operator", "-n", OperatorNamespace)).GetProperty(
                "spec"
            );
            var container = spec.GetProperty("template").GetProperty("spec").GetProperty("containers")[0];
            string[] flags = [.. container.GetProperty("args").EnumerateArray().Select(flag => flag.GetString()!)];
            await ScaleOperatorAsync(0);
            using var stop = new CancellationTokenSource();
            var killing = Task.FromResult(0);
            try
            {
                await Kubectl.RunAsync(
                    "wait",
                    "pods",
                    "--all",
                    "-n",
                    OperatorNamespace,
                    "--for=delete",
                    "--timeout=100s"
                );
                await request();
                killing = KillAtEveryStepAsync(flags, stop.Token);
                await plane.UntilAsync(plane.IsServedByTarget);
                await plane.UntilAsync(status => status.GetProperty("conditions").GetArrayLength() == 1);
                await plane.AssertSourceIsEmptyAsync();
            }
            finally
            {
                await stop.CancelAsync();
                await killing;
                await ScaleOperatorAsync(spec.GetProperty("replicas").GetInt32());
            }

            Assert.True(await killing >= 10, $"the operator was killed only {await killing} times");
        });
    }

    static Task<string> ScaleOperatorAsync(int replicas) =>
        Kubectl.RunAsync("scale", "deployment", "store-operator", "-n", OperatorNamespace, $"--replicas={replicas}");

    /// <summary>
    /// The operator logs each step just before its write, so the kill races with that write. A step that was lost is
    /// allowed to complete the second time. The simulation covers both outcomes for every write.
    /// </summary>
    /// <returns>The number of kills.</returns>
    async Task<int> KillAtEveryStepAsync(string[] flags, CancellationToken stop)
    {
        var steps = new HashSet<string>(StringComparer.Ordinal);
        var elapsed = Stopwatch.StartNew();
        while (!stop.IsCancellationRequested)
        {
            using var process = StartOperator(flags);
            using var stopping = stop.Register(process.Kill);
            while (await process.StandardOutput.ReadLineAsync(CancellationToken.None) is { } line)
            {
                var entry = JsonNode.Parse(line)!;
                output.WriteLine($"{elapsed.Elapsed.TotalSeconds:0.0} s: {entry["Message"]}");
                if (StepOf(entry) is not { } step || !steps.Add(step))
                    continue;
                output.WriteLine(process.HasExited ? "The operator was already killed." : "Killing the operator.");
                process.Kill();
                await process.WaitForExitAsync(CancellationToken.None);
            }

            await process.WaitForExitAsync(CancellationToken.None);
        }

        return steps.Count;
    }

    static string? StepOf(JsonNode entry) =>
        entry["State"] is { } state && (string?)state["Tenant"] == $"{Plane}/{TenantClusterFixture.Tenant}"
            ? (string?)state["Step"]
            : null;

    /// <summary>Every process has the same identity, so it takes over the Lease at once.</summary>
    static Process StartOperator(string[] flags) =>
        Process.Start(
            new ProcessStartInfo(
                "dotnet",
                [
                    Path.Combine(
                        Repository.Root,
                        Environment.GetEnvironmentVariable("OPERATOR_DIR") ?? "out/operator",
                        "store-operator.dll"
                    ),
                    .. flags,
                    $"--metrics-port={Ports.Allocate()}",
                    $"--health-port={Ports.Allocate()}",
                ]
            )
            {
                RedirectStandardOutput = true,
                Environment = { ["POD_NAME"] = "local", ["POD_NAMESPACE"] = OperatorNamespace },
            }
        )!;
}
