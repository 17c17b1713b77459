using System.Net;
using k8s;
using k8s.Models;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Operator.Controller.KubernetesApi;
using Operator.Controller.LeaderElection;
using Xunit;

namespace Operator.Tests;

public sealed class LeaderElectorTests
{
    readonly FakeTimeProvider time = new();
    readonly LeaseServer server = new();

    [Fact]
    public async Task A_free_Lease_is_acquired_renewed_and_released()
    {
        using var stop = new CancellationTokenSource();
        var (running, guard) = await LeadAsync("one", stop.Token);
        for (var second = 0; second < 60; second++)
            await TickAsync();
        Assert.True(guard.IsHeld);
        await stop.CancelAsync();
        Assert.False(await running);
        Assert.Equal("", server.Lease!.Spec.HolderIdentity);
    }

    [Fact]
    public async Task An_existing_Lease_without_a_spec_is_acquired()
    {
        server.Lease = new V1Lease
        {
            Metadata = new V1ObjectMeta
            {
                Name = "operator",
                NamespaceProperty = "system",
                ResourceVersion = "1",
            },
        };
        using var stop = new CancellationTokenSource();
        var (running, guard) = await LeadAsync("one", stop.Token);
        Assert.True(guard.IsHeld);
        await stop.CancelAsync();
        Assert.False(await running);
    }

    [Fact]
    public async Task A_leader_that_cannot_renew_its_Lease_stops_before_another_can_take_over()
    {
        var (running, guard) = await LeadAsync("one", TestContext.Current.CancellationToken);
        server.Down = true;
        var held = 0;
        while (guard.IsHeld)
        {
            await TickAsync();
            held++;
            Assert.True(held < 15, "the leader still held the guard after the Lease had expired");
        }

        Assert.True(held > 5, "a single failed renewal must not cause a loss of leadership");
        Assert.Throws<OperationCanceledException>(guard.Require);
        // Leadership ends exactly at the deadline, but the timer that cancels the workers fires a millisecond later.
        await TickAsync();
        Assert.True(await running);
    }

    [Fact]
    public async Task A_renewal_that_hangs_is_repeated_before_the_deadline()
    {
        using var stop = new CancellationTokenSource();
        var (running, guard) = await LeadAsync("one", stop.Token);
        var lease = server.Lease;
        server.Hanging = new(TaskCreationOptions.RunContinuationsAsynchronously);
        time.Advance(LeaderElector.RetryPeriod);
        var request = await server.Hanging.Task;
        time.Advance(LeaderElector.RenewDeadline / 2);
        Assert.True(request.IsCancellationRequested, "the elector gives up the request before the client's timeout");
        await Wait.UntilAsync(() => server.Lease != lease);
        Assert.True(guard.IsHeld);
        await stop.CancelAsync();
        Assert.False(await running);
    }

    [Fact]
    public async Task A_paused_leader_has_lost_leadership_when_it_resumes()
    {
        var (running, guard) = await LeadAsync("one", TestContext.Current.CancellationToken);
        server.Down = true;
        time.Advance(TimeSpan.FromMinutes(10));
        Assert.False(guard.IsHeld);
        Assert.True(await running);
    }

    [Fact]
    public async Task A_standby_waits_until_the_Lease_has_been_unchanged_for_its_full_duration()
    {
        var (first, _) = await LeadAsync("one", TestContext.Current.CancellationToken);
        var second = LeadAsync("two", TestContext.Current.CancellationToken);
        for (var ticks = 0; ticks < 40; ticks++)
            await TickAsync();
        Assert.False(second.IsCompleted);
        server.DownFor = "one";
        await Wait.UntilAsync(() =>
        {
            time.Advance(TimeSpan.FromSeconds(1));
            return second.IsCompleted;
        });
        Assert.True(await first);
        Assert.Equal(("two", 1), (server.Lease!.Spec.HolderIdentity, server.Lease.Spec.LeaseTransitions));
    }

    async Task<(Task<bool> Running, LeadershipGuard Guard)> LeadAsync(string identity, CancellationToken stop)
    {
        var leading = new TaskCompletionSource<LeadershipGuard>(TaskCreationOptions.RunContinuationsAsynchronously);
        var lease = new LeaderElector(
            server.ApiFor(identity),
            new ObjectKey("system", "operator"),
            identity,
            time,
            NullLogger.Instance
        );
        var running = lease.RunAsync(
            async guard =>
            {
                leading.SetResult(guard);
                await Task.Delay(Timeout.Infinite, guard.Lost).ContinueWith(_ => { }, TaskScheduler.Default);
            },
            stop
        );
        if (await Task.WhenAny(leading.Task, running) == running)
            await running;
        return (running, await leading.Task);
    }

    /// <summary>Advances the clock by one second and gives any tasks that become runnable time to run.</summary>
    async Task TickAsync()
    {
        time.Advance(TimeSpan.FromSeconds(1));
        await Task.Delay(10, TestContext.Current.CancellationToken);
    }

    /// <summary>A fake API server that stores a single Lease with optimistic concurrency.</summary>
    sealed class LeaseServer
    {
        readonly Lock gate = new();
        int version = 1;

        public V1Lease? Lease { get; set; }
        public bool Down { get; set; }
        public string? DownFor { get; set; }

        /// <summary>If set, the next request completes this source with its token and gets no response.</summary>
        public TaskCompletionSource<CancellationToken>? Hanging { get; set; }

        public KubeApi ApiFor(string identity) =>
            new(new HttpClient(new Handler(this, identity)), new Uri("http://server/"), credentials: null);

        HttpResponseMessage Respond(HttpMethod method, string? body)
        {
            lock (gate)
            {
                if (method == HttpMethod.Get)
                    return Lease is null ? Failed(HttpStatusCode.NotFound) : CurrentLease();
                var wanted = KubernetesJson.Deserialize<V1Lease>(body!);
                if (method == HttpMethod.Put && wanted.Metadata.ResourceVersion != Lease?.Metadata.ResourceVersion)
                    return Failed(HttpStatusCode.Conflict);
                Lease = wanted;
                Lease.Metadata.ResourceVersion = $"{++version}";
                return CurrentLease();
            }
        }

        HttpResponseMessage CurrentLease() =>
            ScriptedServer.Respond(HttpStatusCode.OK, KubernetesJson.Serialize(Lease!));

        static HttpResponseMessage Failed(HttpStatusCode status) =>
            ScriptedServer.Respond(status, """{"kind":"Status","reason":"No"}""");

        sealed class Handler(LeaseServer server, string identity) : HttpMessageHandler
        {
            protected override async Task<HttpResponseMessage> SendAsync(
                HttpRequestMessage request,
                CancellationToken cancellationToken
            )
            {
                if (server.Down || server.DownFor == identity)
                    throw new HttpRequestException("connection refused");
                if (server.Hanging?.TrySetResult(cancellationToken) == true)
                    await Task.Delay(Timeout.Infinite, cancellationToken);
                return server.Respond(
                    request.Method,
                    request.Content is null ? null : await request.Content.ReadAsStringAsync(cancellationToken)
                );
            }
        }
    }
}
