using Microsoft.Extensions.Time.Testing;
using Operator.Controller.Informers;
using Xunit;

namespace Operator.Tests;

/// <summary>What the chart's liveness probe goes by.</summary>
public sealed class WatchHealthTests
{
    readonly FakeTimeProvider time = new();
    readonly Watch pods;
    readonly Watch services;
    readonly WatchHealth health;
    long succeededAt;

    public WatchHealthTests()
    {
        (pods, services) = (new Watch("Pod", time), new Watch("Service", time));
        health = new WatchHealth([pods, services], () => time.GetElapsedTime(succeededAt), time);
        succeededAt = time.GetTimestamp();
    }

    [Fact]
    public void An_outage_of_the_API_server_is_no_illness_nor_is_the_moment_after_it()
    {
        Pass(minutes: 30, () => { });
        pods.Hear();
        Pass(minutes: 4, pods.Hear);
    }

    [Fact]
    public void A_watch_that_stays_silent_while_another_is_heard_is_one()
    {
        Pass(minutes: 4, pods.Hear);
        time.Advance(TimeSpan.FromMinutes(1));
        pods.Hear();
        Assert.Equal("the watch of Service has been silent for 300 s", health.Check());
    }

    [Fact]
    public void So_are_watches_that_all_stay_silent_while_requests_succeed()
    {
        void Succeed() => succeededAt = time.GetTimestamp();
        Pass(minutes: 4, Succeed);
        time.Advance(TimeSpan.FromMinutes(1));
        Succeed();
        Assert.Equal("the watch of Pod has been silent for 300 s", health.Check());
    }

    [Fact]
    public void After_an_hour_without_the_API_server_a_restart_is_tried()
    {
        Pass(minutes: 60, () => { });
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Equal("the API server has not been heard for 61 minutes", health.Check());
    }

    /// <summary>Probed every ten seconds, and well each time.</summary>
    void Pass(int minutes, Action meanwhile)
    {
        for (var probe = 0; probe < minutes * 6; probe++)
        {
            time.Advance(TimeSpan.FromSeconds(10));
            meanwhile();
            Assert.Null(health.Check());
        }
    }

    sealed class Watch(string kind, TimeProvider time) : IReflector
    {
        long heardAt = time.GetTimestamp();

        public string Kind => kind;
        public string? Namespace => null;
        public string? Refusal => null;
        public Task Synced => Task.CompletedTask;
        public TimeSpan Silence => time.GetElapsedTime(heardAt);
        public int Count => 0;

        public void Hear() => heardAt = time.GetTimestamp();

        public Task RunAsync(CancellationToken cancellation) => Task.CompletedTask;
    }
}
