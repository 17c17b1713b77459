using System.Diagnostics;
using System.Globalization;
using LocalCluster;
using Xunit;

namespace EndToEnd.Tests;

/// <summary>Migrates a Kubernetes control plane from etcd to the store while clients write and watch.</summary>
public sealed class KubernetesMigrationTests(ITestOutputHelper output)
{
    static readonly DedicatedKubernetes Dedicated = new("/run/kube-moves", "7543", "10.87");

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Fact]
    public async Task API_server_watches_continue_when_the_store_replaces_etcd()
    {
        DedicatedKubernetes.Require();
        await using var etcd = await LoopbackCluster.StartAsync(Product.Etcd, 1, Token);
        try
        {
            (await KubeAsync("up", "--control-plane-only", "--etcd-servers", etcd[0].ClientUrl)).Succeeded();
            await MigrateAsync(etcd);
        }
        finally
        {
            await KubeAsync("down");
        }
    }

    async Task MigrateAsync(LoopbackCluster etcd)
    {
        await using var target = LoopbackCluster.Create(Product.Store, 1);
        using var watch = Process.Start(
            new ProcessStartInfo("bash", ["-c", $"{Kubectl} get configmaps --watch-only -o name"])
            {
                RedirectStandardOutput = true,
            }
        )!;
        var watched = watch.StandardOutput.ReadToEndAsync(Token);
        await using var migration = new MigrateProcess(etcd[0], target[0], target.Token);
        await migration.WaitForOutputAsync("caught up", Token);
        using var stopWriting = new CancellationTokenSource();
        var writing = WriteAsync(stopWriting.Token);
        await Task.Delay(TimeSpan.FromSeconds(3), Token);

        await migration.SwitchAsync();
        Assert.True(await migration.WaitForExitAsync(Token) == 0, migration.Output);
        var clock = Stopwatch.StartNew();
        etcd[0].Kill();
        await using var store = new MemberProcess(
            Product.Store,
            "store",
            target[0].DirectoryPath,
            etcd[0].ClientPort,
            target[0].PeerPort,
            [
                $"--data-dir={target[0].DataDirectory}",
                $"--name={target[0].Name}",
                $"--listen-client-urls={etcd[0].ClientUrl}",
                $"--advertise-client-urls={etcd[0].ClientUrl}",
                $"--listen-peer-urls={target[0].PeerUrl}",
            ]
        );
        store.Start();
        await store.WaitUntilReadyAsync(Token);
        output.WriteLine(
            $"{migration.Output.Trim()}\nthe store was serving {clock.Elapsed.TotalSeconds:0.0} s after etcd stopped"
        );

        await Task.Delay(TimeSpan.FromSeconds(8), Token);
        await stopWriting.CancelAsync();
        var (acknowledged, pause) = await writing;
        output.WriteLine(
            $"{acknowledged.Count} writes were acknowledged; the longest pause between writes was"
                + $" {pause.TotalSeconds:0.0} s"
        );
        var listed = (await ShellAsync($"{Kubectl} get configmaps -o name")).Succeeded().Output.Split('\n');
        Assert.Empty(acknowledged.Except(listed));
        watch.Kill(entireProcessTree: true);
        Assert.Empty(acknowledged.Except((await watched).Split('\n')));
    }

    /// <summary>
    /// Creates ConfigMaps until canceled. Returns their names and the longest pause between two successful writes.
    /// </summary>
    static async Task<(IReadOnlyList<string> Acknowledged, TimeSpan Pause)> WriteAsync(CancellationToken stopWriting)
    {
        var (acknowledged, pause, last) = (new List<string>(), TimeSpan.Zero, Stopwatch.GetTimestamp());
        for (var i = 0; !stopWriting.IsCancellationRequested; i++)
        {
            var name = string.Create(CultureInfo.InvariantCulture, $"written-{i}");
            if ((await ShellAsync($"{Kubectl} create configmap {name}")).ExitCode != 0)
                continue;
            acknowledged.Add($"configmap/{name}");
            var elapsed = Stopwatch.GetElapsedTime(last);
            (pause, last) = (elapsed > pause ? elapsed : pause, Stopwatch.GetTimestamp());
        }
        return (acknowledged, pause);
    }

    static string Kubectl => $". {Dedicated.Environment} && exec kubectl";

    static Task<ShellResult> ShellAsync(string line) =>
        Shell.RunAsync("bash", ["-c", line], null, TimeSpan.FromSeconds(60), cancellationToken: Token);

    static Task<ShellResult> KubeAsync(string script, params string[] arguments) =>
        Dedicated.RunAsync(script, TimeSpan.FromMinutes(6), arguments);
}
