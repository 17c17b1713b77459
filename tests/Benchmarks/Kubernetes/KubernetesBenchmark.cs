using System.Text;
using static Benchmarks.WorkloadBenchmark;

namespace Benchmarks;

/// <summary>
/// Measures what users of Kubernetes see: the latency of a real API server on three members, and what the members
/// consume. Each server has its own control plane, and they receive the same load in alternating rounds.
/// </summary>
sealed class KubernetesBenchmark(Options options) : IAsyncDisposable
{
    const int Size = 3;

    readonly List<RealControlPlane> planes =
    [
        .. options.Contenders.Select(each => new RealControlPlane(each, Size, options, ApiServerLoad.ApiServerFlag)),
    ];
    readonly List<ApiServerLoad> loads = [];

    public async Task<string> RunAsync(CancellationToken cancellationToken)
    {
        await Task.WhenAll(planes.Select(plane => plane.StartAsync(cancellationToken)));
        loads.AddRange(planes.Select(plane => new ApiServerLoad(plane)));
        foreach (var load in loads)
            Log($"{load.Target.Contender}: created Pods of {await load.FillAsync(cancellationToken):N0} bytes");
        foreach (var load in loads)
        {
            await load.RunRoundAsync(options.WarmUpDuration / 2, seed: -1, cancellationToken);
            load.Reset();
        }
        for (var round = 0; round < 2 * options.Rounds; round++)
        {
            foreach (var load in round % 2 == 0 ? loads : Enumerable.Reverse(loads))
            {
                await load.RunRoundAsync(6 * options.MeasurementDuration, seed: round, cancellationToken);
                Log($"{load.Target.Contender}: {load.Latencies}, resumed watches: {load.ResumedWatches}");
            }
        }
        foreach (var plane in planes)
            await plane.RequireRunningAsync();
        return Render();
    }

    public async ValueTask DisposeAsync()
    {
        loads.ForEach(load => load.Dispose());
        foreach (var plane in planes)
            await plane.DisposeAsync();
    }

    string Render()
    {
        var text = new StringBuilder("\n### Through kube-apiserver\n\n");
        var names = loads.Select(load => load.Target.Contender.Name).ToList();
        if (loads.Count == 2)
            names.Add($"{names[1]} / {names[0]}");
        text.AppendLine($"| measurement | {string.Join(" | ", names)} |");
        text.AppendLine($"|---|{string.Concat(names.Select(_ => "---|"))}");
        foreach (var kind in loads[0].Kinds)
        {
            Add($"{kind}: p50 ms", load => load.Latencies.Kinds[kind].At(0.5).TotalMilliseconds);
            Add($"{kind}: p99 ms", load => load.Latencies.Kinds[kind].At(0.99).TotalMilliseconds);
        }
        Add("CPU of a member, % of a core", load => 100 * load.Cpu / load.Elapsed / Size);
        Add("resident MiB of a member", load => load.Target.ResidentBytes().Max() / 1048576.0);
        return text.ToString();

        void Add(string name, Func<ApiServerLoad, double> valueOf)
        {
            var values = loads.ConvertAll(load => valueOf(load));
            var ratio = values is [var other, var store] ? $" {store / other:F2} |" : "";
            text.AppendLine($"| {name} | {string.Join(" | ", values.Select(value => $"{value:N1}"))} |{ratio}");
        }
    }
}
