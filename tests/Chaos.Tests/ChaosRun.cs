namespace Chaos.Tests;

/// <summary>Runs a cluster under load and faults, lets it heal, and checks what its clients saw.</summary>
static class ChaosRun
{
    public static async Task<Report> RunAsync(RunOptions options)
    {
        Prerequisite.RequireRoot("Creating network namespaces and disks");
        Directory.CreateDirectory(options.Output);
        var history = new History();
        await RecordAsync(options, history);
        var report = new Report(options, history, Verdict.Of(history, options.Product));
        if (report.Verdict.Violations is [])
            Directory.Delete(options.Output, recursive: true);
        else
            await report.SaveAsync();
        return report;
    }

    static async Task RecordAsync(RunOptions options, History history)
    {
        var random = new Random(options.Seed);
        await using var cluster = await ChaosCluster.CreateAsync(options, history);
        await using var load = new Load(cluster, random.Fork());
        try
        {
            await cluster.StartAsync();
            await load.StartAsync();
            var restoresBackups = options is { IsStore: true, ChecksRecovery: true };
            var backups = restoresBackups ? await BackupRestores.BeginAsync(cluster, random.Fork()) : null;
            await new FaultSchedule(cluster, load, random.Fork()).RunAsync();
            if (!options.ChecksRecovery)
                return;

            history.Note("The faults have stopped");
            await cluster.WaitUntilHealthyAsync(cluster.Hosts);
            await Task.WhenAll(load.Keyspaces.Select(keyspace => keyspace.FinishAsync()));
            await WaitForEqualHashesAsync(cluster);
            if (backups is null)
                return;
            await backups.RunAsync(load.App.Revision);
            await new BackupFaults(cluster, load, random.Fork()).RunAsync();
        }
        catch (TimeoutException e)
        {
            history.Fail(Guarantee.Liveness, e.Message);
        }
    }

    static Task WaitForEqualHashesAsync(ChaosCluster cluster) =>
        Wait.UntilAsync(
            async () =>
            {
                var calls = await Task.WhenAll(
                    cluster.Hosts.Select(host => cluster.Connect(host).CallAsync(new HashKVRequest()))
                );
                var hashes = calls.Select(call => (call.Response as HashKVResponse)?.Hash).Distinct().ToList();
                return hashes is [not null] ? null : string.Join<Call>('\n', calls);
            },
            description: "all members have the same hash"
        );
}
