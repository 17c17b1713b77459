using System.Runtime.InteropServices;
using Benchmarks;

if (args is ["attack", var port, var seconds, .. var kinds])
{
    using var bad = new BadClients(int.Parse(port), TimeSpan.FromSeconds(int.Parse(seconds)));
    await bad.RunAsync(kinds is [var some] ? some : "flood,read,silent");
    return 0;
}

if (args is [Attackers.Command, var attackers])
{
    Console.Write(await Attackers.MainAsync(attackers));
    return 0;
}

Options options;
try
{
    options = Options.Parse(args);
}
catch (FormatException e)
{
    Console.Error.WriteLine(args is ["--help" or "-h"] ? Options.Usage : $"{e.Message}\n\n{Options.Usage}");
    return args is ["--help" or "-h"] ? 0 : 2;
}

using var stop = new CancellationTokenSource();
Console.CancelKeyPress += (_, press) =>
{
    press.Cancel = true;
    stop.Cancel();
};

// The Kubernetes programs are daemons, which only a regular shutdown stops.
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, signal =>
{
    signal.Cancel = true;
    stop.Cancel();
});

var results = new List<Measurement>();
try
{
    if (options.MeasuresWorkloads && options.Workloads.Except(options.ReplicationWorkloads).Any())
    {
        foreach (var size in options.Members)
            await new WorkloadBenchmark(options, size, results).RunAsync(stop.Token);
        Console.WriteLine(Tables.Render(results));
        if (options.Contenders.Contains(Contender.Etcd))
            Console.WriteLine(Goals.Render(results, options.Plaintext));
        results.Clear();
    }
    if (options.MeasuresWorkloads && options.ReplicationWorkloads.Any() && options.Targets.Contains(Product.Store))
        Console.WriteLine(await new ReplicationBenchmark(options).RunAsync(stop.Token));
    if (options.Nodes.Count > 0)
        Console.WriteLine(
            await (
                options.Shadow
                    ? ShadowBenchmark.RunAsync(options, stop.Token)
                    : NodesBenchmark.RunAsync(options, stop.Token)
            )
        );
    if (options.Connections > 0)
        Console.WriteLine(await ConnectionsBenchmark.RunAsync(options, stop.Token));
    if (options.MemoryWorkloads.Count > 0)
        Console.WriteLine(await new MemoryBenchmark(options).RunAsync(stop.Token));
    if (options.Revisions > 0)
        Console.WriteLine(await new PauseBenchmark(options).RunAsync(stop.Token));
    if (options.LargeCommandKeys > 0)
        Console.WriteLine(await new LargeCommandBenchmark(options).RunAsync(stop.Token));
    if (options.Kubernetes)
    {
        await using var kubernetes = new KubernetesBenchmark(options);
        Console.WriteLine(await kubernetes.RunAsync(stop.Token));
    }
    if (options.MeasuresTenants)
        Console.WriteLine(await new TenantBenchmark(options).RunAsync(stop.Token));
    if (options.Endurance > TimeSpan.Zero)
        Console.WriteLine(await new EnduranceBenchmark(options, options.Keys[0]).RunAsync(stop.Token));
    else if (options.Keys.Count > 0)
        Console.WriteLine(await new LargeDatasetBenchmark(options).RunAsync(stop.Token));
    if (options.Gigabytes > 0)
        Console.WriteLine(await CapacityBenchmark.RunAsync(options, stop.Token));
    if (options.BackupParts.Count > 0)
        Console.WriteLine(await BackupBenchmark.RunAsync(options, stop.Token));
}
catch (Exception e)
    when (e
            is IOException
                or TimeoutException
                or OperationCanceledException
                or HttpRequestException
                or Grpc.Core.RpcException
    )
{
    // Print the partial results if a program is missing, a server exited or stalled, or the user pressed Ctrl-C.
    Console.WriteLine(Tables.Render(results));
    Console.Error.WriteLine(e.Message);
    return 1;
}
return 0;
