using Microsoft.Extensions.Time.Testing;
using Operator.Controller.Informers;
using Xunit;

namespace Operator.Tests;

/// <summary>Tests the health check that the chart's liveness probe uses.</summary>
public sealed class WatchHealthTests
{
    readonly FakeTimeProvider time = new();
    readonly FakeReflector pods;
    readonly FakeReflector services;
    readonly WatchHealth health;
    long succeededAt;

    public WatchHealthTests()
    {
        (pods, services) = (new FakeReflector("Pod", time), new FakeReflector("Service", time));
        health = new WatchHealth([pods, services], () => time.GetElapsedTime(succeededAt), time);
        succeededAt = time.GetTimestamp();
    }

    [Fact]
    public void The_operator_stays_healthy_during_and_right_after_an_API_server_outage()
    {
        AssertHealthyFor(minutes: 30, () => { });
        pods.ReceiveEvent();
        AssertHealthyFor(minutes: 4, pods.ReceiveEvent);
    }

    [Fact]
    public void A_watch_that_stays_idle_while_another_receives_events_is_unhealthy()
    {
        AssertHealthyFor(minutes: 4, pods.ReceiveEvent);
        time.Advance(TimeSpan.FromMinutes(1));
        pods.ReceiveEvent();
        Assert.Matches("Service .* 300 s", health.Check());
    }

    [Fact]
    public void Watches_that_all_stay_idle_while_requests_succeed_are_unhealthy()
    {
        void Succeed() => succeededAt = time.GetTimestamp();
        AssertHealthyFor(minutes: 4, Succeed);
        time.Advance(TimeSpan.FromMinutes(1));
        Succeed();
        Assert.Matches("Pod .* 300 s", health.Check());
    }

    [Fact]
    public void The_health_check_fails_after_an_hour_without_the_API_server()
    {
        AssertHealthyFor(minutes: 60, () => { });
        time.Advance(TimeSpan.FromMinutes(1));
        Assert.Matches("API server .* 61 minutes", health.Check());
    }

    /// <summary>Advances the clock, probes every ten seconds, and asserts that each probe succeeds.</summary>
    void AssertHealthyFor(int minutes, Action beforeProbe)
    {
        for (var probe = 0; probe < minutes * 6; probe++)
        {
            time.Advance(TimeSpan.FromSeconds(10));
            beforeProbe();
            Assert.Null(health.Check());
        }
    }

    sealed class FakeReflector(string kind, TimeProvider time) : IReflector
    {
        long lastEventAt = time.GetTimestamp();

        public string Kind => kind;
        public string? Namespace => null;
        public string? AccessError => null;
        public Task Synced => Task.CompletedTask;
        public TimeSpan IdleTime => time.GetElapsedTime(lastEventAt);
        public int Count => 0;

        public void ReceiveEvent() => lastEventAt = time.GetTimestamp();

        public Task RunAsync(CancellationToken cancellation) => Task.CompletedTask;
    }
}
