using System.IO.Pipelines;
using System.Net;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Store.Net.Connections;
using Store.Net.Listeners;
using Xunit;

namespace Store.Server.Tests;

public sealed class ConnectionLimitTests
{
    /// <summary>The limit allows four pending connections and four open connections.</summary>
    const int Capacity = 4,
        OpenBytes = 3 * ConnectionLimit.PendingBytes;

    readonly FakeTimeProvider time = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.2")]
    [InlineData("2001:db8:1::1", "2001:db8:2::{0}")]
    public void Exceeding_the_pending_limit_closes_the_oldest_connections_from_the_busiest_source(
        string legitimateFrom,
        string from
    )
    {
        var limit = CreateLimit();
        var legitimate = new Connection(limit, legitimateFrom);
        var many = Enumerable
            .Range(1, 5)
            .Select(n => new Connection(limit, from.Replace("{0}", $"{n}", StringComparison.Ordinal)))
            .ToList();
        Assert.Equal([true, true, false, false, false], many.Select(connection => connection.IsAborted));
        Assert.False(legitimate.IsAborted);
    }

    [Fact]
    public async Task A_new_connection_waits_for_a_slot_while_all_open_connections_are_active()
    {
        var limit = CreateLimit();
        var open = await FillAsync(limit, "10.0.0.1");
        var next = new Connection(limit, "10.0.0.1").Slot.AdmitAsync(OpenBytes);
        time.Advance(ConnectionLimit.RetryInterval);
        Assert.False(next.IsCompleted);
        open[2].Slot.Release();
        Assert.True(await next);
        Assert.DoesNotContain(open, connection => connection.IsAborted);
    }

    [Fact]
    public async Task A_waiting_connection_evicts_a_connection_that_becomes_idle()
    {
        var limit = CreateLimit();
        var open = await FillAsync(limit, "10.0.0.1");
        var next = new Connection(limit, "10.0.0.1").Slot.AdmitAsync(OpenBytes);
        open[1].Slot.Activity.End();
        time.Advance(ConnectionLimit.RetryInterval);
        Assert.True(await next);
        Assert.Equal([false, true, false, false], open.Select(connection => connection.IsAborted));
    }

    [Fact]
    public async Task A_busy_connection_that_has_not_authenticated_is_evicted()
    {
        var limit = CreateLimit();
        var open = await FillAsync(limit, "10.0.0.1");
        open[1].Slot.Activity.AwaitsLogin = true;

        Assert.True(new Connection(limit, "10.0.0.1").Slot.AdmitAsync(OpenBytes).IsCompleted);
        Assert.Equal([false, true, false, false], open.Select(connection => connection.IsAborted));
    }

    [Fact]
    public async Task A_connection_with_a_large_certificate_needs_the_room_of_several()
    {
        var limit = CreateLimit();
        var open = await FillAsync(limit, "10.0.0.1");
        Assert.False(open[0].Slot.TryGrowTo(2 * OpenBytes));
        open[1].Slot.Release();

        Assert.True(open[0].Slot.TryGrowTo(2 * OpenBytes));
        Assert.False(new Connection(limit, "10.0.0.1").Slot.AdmitAsync(OpenBytes).IsCompleted);
    }

    [Fact]
    public async Task A_closed_connection_evicts_no_other_for_its_certificate()
    {
        var open = await FillAsync(CreateLimit(), "10.0.0.1");
        open.ForEach(connection => connection.Slot.Activity.End());
        open[0].Slot.Release();

        Assert.False(open[0].Slot.TryGrowTo(4 * OpenBytes));
        Assert.DoesNotContain(open, connection => connection.IsAborted);
    }

    [Fact]
    public async Task A_large_certificate_needs_no_file_descriptor()
    {
        var limit = new ConnectionLimit(maxBytes: 1 << 20, maxDescriptors: 6, time, NullLogger.Instance);
        var open = await FillAsync(limit, "10.0.0.1");

        Assert.False(new Connection(limit, "10.0.0.1").Slot.AdmitAsync(OpenBytes).IsCompleted);
        Assert.True(open[0].Slot.TryGrowTo(2 * OpenBytes));
    }

    [Fact]
    public async Task A_source_that_occupies_all_slots_does_not_block_another_source()
    {
        var limit = CreateLimit();
        var open = await FillAsync(limit, "10.0.0.1");
        var own = new Connection(limit, "10.0.0.1").Slot.AdmitAsync(OpenBytes);
        var other = new Connection(limit, "10.0.0.2");
        Assert.True(await other.Slot.AdmitAsync(OpenBytes));
        other.Slot.ReleaseHandshakePermit();
        Assert.Equal([false, false, false, true], open.Select(connection => connection.IsAborted));
        Assert.False(own.IsCompleted || other.IsAborted);
    }

    [Fact]
    public async Task A_tenant_that_occupies_all_slots_does_not_block_others_behind_the_same_address()
    {
        var limit = CreateLimit();
        var open = await FillAsync(limit, "10.0.0.1");
        open[..^1].ForEach(connection => connection.Slot.AssignTo("evil"));
        open[^1].Slot.AssignTo("shop");
        Assert.True(new Connection(limit, "10.0.0.1").Slot.AdmitAsync(OpenBytes).IsCompleted);
        Assert.Equal([false, false, true, false], open.Select(connection => connection.IsAborted));
    }

    [Fact]
    public async Task Sources_are_admitted_round_robin_and_closed_connections_are_skipped()
    {
        var limit = CreateLimit();
        var starting = new Connection(limit, "10.0.0.1").Slot;
        await starting.AdmitAsync(1);
        string[] sources = ["10.0.0.1", "10.0.0.1", "10.0.0.1", "10.0.0.2"];
        var slots = sources.Select(from => new Connection(limit, from).Slot).ToList();
        var admitted = slots.ConvertAll(slot => slot.AdmitAsync(1));
        slots[2].Release();
        Assert.False(await admitted[2]);
        foreach (var expected in new[] { 1, 3, 0 })
        {
            Assert.False(admitted[expected].IsCompleted);
            starting.ReleaseHandshakePermit();
            starting.ReleaseHandshakePermit();
            Assert.True(await admitted[expected]);
            starting = slots[expected];
        }
    }

    [Fact]
    public async Task Accepting_pauses_for_a_bounded_time_when_pending_connections_make_no_progress()
    {
        var limit = CreateLimit();
        for (var i = 0; i < Capacity; i++)
            _ = new Connection(limit, "10.0.0.1");
        var pause = limit.PauseWhileFullAsync(Token).AsTask();
        Assert.False(pause.IsCompleted);
        await Wait.UntilAsync(() =>
        {
            time.Advance(limit.MaxPause);
            return pause.IsCompleted;
        });
        Assert.True(limit.PauseWhileFullAsync(Token).AsTask().IsCompleted);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    public async Task A_partial_ClientHello_keeps_a_connection_pending(int bytes)
    {
        byte[] hello = [0x16, 3, 1, 0, 4, 1, 2, 3, 4];
        var pipe = new Pipe();
        await pipe.Writer.WriteAsync(hello.AsMemory(0, bytes), Token);
        var waiting = InitialRead.WaitForClientHelloAsync(pipe.Reader, Token);
        Assert.False(waiting.IsCompleted);
        await pipe.Writer.WriteAsync(hello.AsMemory(bytes), Token);
        Assert.True(await waiting);
        Assert.True(pipe.Reader.TryRead(out var read));
        Assert.Equal(hello.Length, read.Buffer.Length);
    }

    [Fact]
    public void The_read_deadline_is_extended_during_a_burst_up_to_a_maximum()
    {
        var (limit, minTimeout) = (CreateLimit(), TimeSpan.FromSeconds(5));
        using var alone = new ReadDeadline(new Connection(CreateLimit(), "10.0.0.1").Slot, minTimeout, () => { }, time);
        using var first = new ReadDeadline(new Connection(limit, "10.0.0.1").Slot, minTimeout, () => { }, time);
        for (var i = 0; i < 20_000; i++)
            _ = new Connection(limit, "10.0.0.1");
        time.Advance(ReadDeadline.MaxTimeout / 2);
        Assert.Equal((true, false), (alone.IsExpired, first.IsExpired));
        time.Advance(ReadDeadline.MaxTimeout / 2);
        Assert.True(first.IsExpired);
    }

    ConnectionLimit CreateLimit() =>
        new(4 * Capacity * ConnectionLimit.PendingBytes, maxDescriptors: 100, time, NullLogger.Instance)
        {
            MaxConcurrentHandshakes = 1,
            IdleAfter = TimeSpan.Zero,
            MaxPause = TimeSpan.FromMilliseconds(50),
        };

    /// <summary>Opens connections up to the limit, each with a request in progress.</summary>
    static async Task<List<Connection>> FillAsync(ConnectionLimit limit, string from)
    {
        var open = new List<Connection>();
        while (open.Count < Capacity)
        {
            open.Add(new(limit, from));
            Assert.True(await open[^1].Slot.AdmitAsync(OpenBytes));
            open[^1].Slot.Activity.Begin();
            open[^1].Slot.ReleaseHandshakePermit();
        }
        return open;
    }

    sealed class Connection : DefaultConnectionContext
    {
        public Connection(ConnectionLimit limit, string from)
        {
            RemoteEndPoint = new IPEndPoint(IPAddress.Parse(from), 1);
            Slot = limit.Enter(this);
        }

        public ConnectionSlot Slot { get; }

        public bool IsAborted { get; private set; }

        public override void Abort(ConnectionAbortedException abortReason) => IsAborted = true;
    }
}
