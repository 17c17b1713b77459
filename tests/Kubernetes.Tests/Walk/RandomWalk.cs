using System.Diagnostics;
using Xunit;

namespace Kubernetes.Tests;

/// <summary>Runs the steps of one seed, and checks readiness, writes and alerts after each of them.</summary>
sealed class RandomWalk : IAsyncDisposable
{
    readonly int seed;
    readonly ITestOutputHelper output;
    readonly Stopwatch elapsed = Stopwatch.StartNew();
    readonly List<string> history = [];
    readonly List<TenantWriter> writers = [];

    public RandomWalk(int seed, ObjectServer bucket, DocumentedPrometheus prometheus, ITestOutputHelper output)
    {
        this.seed = seed;
        this.output = output;
        Random = new Random(seed);
        Stores = new WalkDeployment($"walk-{seed}", bucket);
        Monitoring = new MonitoringChecks(prometheus, Stores.Namespace);
    }

    public Random Random { get; }

    public WalkDeployment Stores { get; }

    public MonitoringChecks Monitoring { get; }

    public async Task RunAsync()
    {
        output.WriteLine(Seeds.Replay(seed));
        try
        {
            await RunStepAsync(new WalkStep("create the clusters and tenants", _ => CreateAsync()));
            foreach (var step in WalkSteps.Choose(seed, Random))
                await RunStepAsync(step);
            Log($"passed with {writers.Sum(writer => writer.Acknowledged)} acknowledged writes");
        }
        catch (Exception failure) when (failure is not OperationCanceledException)
        {
            throw new InvalidOperationException(await DescribeAsync(failure), failure);
        }
    }

    /// <summary>Waits until everything is ready, and applies each remedy once if its reason appears.</summary>
    public async Task SettleAsync(params Remedy[] remedies)
    {
        var unused = remedies.ToList();
        while (await Readiness.WaitAsync(Stores, unused) is { } due)
        {
            Log($"  {due.Cluster} reports {due.Reason}: {due.Action}");
            unused.Remove(due);
            await due.ApplyAsync();
        }
    }

    public async Task ExpectAlertAsync(string alert, string cluster)
    {
        await Monitoring.ExpectAlertAsync(alert, cluster);
        Log($"  {alert} is active for {cluster}");
    }

    public IReadOnlyList<TenantWriter> WritersOn(string cluster) =>
        [.. writers.Where(writer => Stores.ClusterOf(writer.Tenant) == cluster)];

    public T Pick<T>(IReadOnlyList<T> items) => items[Random.Next(items.Count)];

    public void Log(string message)
    {
        history.Add($@"{elapsed.Elapsed:hh\:mm\:ss} {message}");
        output.WriteLine(history[^1]);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var writer in writers)
            await writer.DisposeAsync();
        await Stores.DeleteAsync();
    }

    async Task CreateAsync()
    {
        await Stores.CreateAsync();
        await SettleAsync();
        foreach (var tenant in WalkDeployment.Tenants)
            writers.Add(await TenantWriter.StartAsync(Stores.Namespace, tenant));
        await Monitoring.AssertEachMemberIsScrapedOnceAsync(await Stores.ListPodsAsync());
    }

    async Task RunStepAsync(WalkStep step)
    {
        Log($"{step.Name} (the primary is {Stores.Primary})");
        Monitoring.BeginStep();
        await step.RunAsync(this);
        await SettleAsync();
        foreach (var writer in writers)
        {
            await writer.AssertNoWritesLostAsync();
            // Clients reload their Secrets late, so the previous credentials had to work until here.
            await writer.ReloadCredentialsAsync();
        }
        await Monitoring.EndStepAsync();
    }

    async Task<string> DescribeAsync(Exception failure) =>
        $"""
            {failure.Message}
            {Seeds.Replay(seed)}
            --- Steps, until {elapsed.Elapsed:hh\:mm\:ss}
            {string.Join('\n', history)}
            --- Writers
            {string.Join('\n', writers)}
            --- Active alerts
            {await Monitoring.DescribeAlertsAsync()}
            {await WalkDiagnostics.CollectAsync(Stores.Namespace)}
            """;
}
