namespace Chaos.Tests;

/// <summary>
/// Injects faults in rounds. A round overlaps a host fault, a network fault and routine operations, and the next round
/// does not wait for the cluster to recover. Every fault of a kind occurs once before any occurs again. A fault
/// that needs authentication waits at the front of the line until that is enabled.
/// </summary>
sealed class FaultSchedule(ChaosCluster cluster, Load load, Random random)
{
    const int RoundsBeforeAuthentication = 5;

    readonly List<Fault> remaining = [];
    readonly Queue<Fault> procedure = new(cluster.Options.Procedure);

    public async Task RunAsync()
    {
        var history = cluster.History;
        if (cluster.Options.Authentication == Authentication.Later)
        {
            for (var round = 0; round < RoundsBeforeAuthentication; round++)
                await RunRoundAsync(Draw(FaultKind.Host, 1));
            await load.AuthenticateAsync();
        }
        var end = history.Now + cluster.Options.Duration;
        for (var round = 0; (history.Now < end || procedure.Count > 0) && history.Failures.IsEmpty; round++)
        {
            // The whole duration remains for the state that the procedure leaves.
            if (procedure.Count > 0)
                end = history.Now + cluster.Options.Duration;
            var hostFaults = round % 2 == 1 && procedure.TryDequeue(out var step) ? [step] : Draw(FaultKind.Host, 1);
            await RunRoundAsync(hostFaults);
        }
    }

    async Task RunRoundAsync(List<Fault> hostFaults)
    {
        await Task.WhenAll(
            InjectAsync(hostFaults, random.Fork()),
            InjectAsync(Draw(FaultKind.Network, random.Next(2)), random.Fork()),
            InjectAsync(Draw(FaultKind.Operation, 2), random.Fork())
        );
        await random.DelayAsync(0, 3);
    }

    List<Fault> Draw(FaultKind kind, int count)
    {
        List<Fault> drawn = [];
        for (var i = 0; i < count; i++)
        {
            if (!remaining.Exists(CanRun))
                remaining.AddRange(
                    random.Shuffled(cluster.Options.Faults.Where(fault => Applies(fault, kind)).Except(remaining))
                );
            if (remaining.Find(CanRun) is not { } next)
                break;
            remaining.Remove(next);
            drawn.Add(next);
        }
        return drawn;

        bool CanRun(Fault fault) => fault.Kind == kind && (load.IsAuthenticated || !fault.NeedsAuthentication);
    }

    bool Applies(Fault fault, FaultKind kind) =>
        fault.Kind == kind && fault.AppliesTo?.Invoke(cluster.Options) != false;

    async Task InjectAsync(List<Fault> faults, Random choices)
    {
        foreach (var fault in faults)
        {
            await choices.DelayAsync(0, 1);
            var injection = new Injection(fault.Name, cluster, load, choices.Fork());
            var start = cluster.History.Now;
            injection.Note("begins");
            await fault.RunAsync(injection);
            injection.Note("ends");
            if (fault.CompactsTenants)
                cluster.History.EarlyCompactions.Enqueue((start, cluster.History.Now));
        }
    }
}
