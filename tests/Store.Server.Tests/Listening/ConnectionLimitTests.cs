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
    /// <summary>Four connections can be pending, and as many open.</summary>
    const int Room = 4,
        OpenBytes = 3 * ConnectionLimit.PendingBytes;

    readonly FakeTimeProvider time = new();

    static CancellationToken Token => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("10.0.0.1", "10.0.0.2")]
    [InlineData("2001:db8:1::1", "2001:db8:2::{0}")]
    public void Too_many_pending_connections_close_the_oldest_of_the_busiest_source(string honestFrom, string from)
    {
        var limit = Limit();
        var honest = new Connection(limit, honestFrom);
        var many = Enumerable
            .Range(1, 5)
            .Select(n => new Connection(limit, from.Replace("{0}", $"{n}", StringComparison.Ordinal)))
            .ToList();
        Assert.Equal([true, true, false, false, false], many.Select(connection => connection.IsAborted));
        Assert.False(honest.IsAborted);
    }

    [Fact]
    public async Task A_connection_waits_for_room_while_the_open_ones_are_in_use()
    {
        var limit = Limit();
        var open = await FillAsync(limit, "10.0.0.1");
        var next = new Connection(limit, "10.0.0.1").Slot.AdmitAsync(OpenBytes);
        time.Advance(ConnectionLimit.RetryInterval);
        Assert.False(next.IsCompleted);
        open[2].Slot.Release();
        Assert.True(await next);
        Assert.DoesNotContain(open, connection => connection.IsAborted);
    }

    [Fact]
    public async Task A_waiting_connection_replaces_one_that_becomes_idle()
    {
        var limit = Limit();
        var open = await FillAsync(limit, "10.0.0.1");
        var next = new Connection(limit, "10.0.0.1").Slot.AdmitAsync(OpenBytes);
        open[1].Slot.Use.End();
        time.Advance(ConnectionLimit.RetryInterval);
        Assert.True(await next);
        Assert.Equal([false, true, false, false], open.Select(connection => connection.IsAborted));
    }

    [Fact]
    public async Task A_source_that_holds_all_room_does_not_lock_out_another()
    {
        var limit = Limit();
        var open = await FillAsync(limit, "10.0.0.1");
        var own = new Connection(limit, "10.0.0.1").Slot.AdmitAsync(OpenBytes);
        var other = new Connection(limit, "10.0.0.2");
        Assert.True(await other.Slot.AdmitAsync(OpenBytes));
        other.Slot.EndTurn();
        Assert.Equal([false, false, false, true], open.Select(connection => connection.IsAborted));
        Assert.False(own.IsCompleted || other.IsAborted);
    }

    [Fact]
    public async Task Sources_take_turns_and_a_closed_connection_takes_none()
    {
        var limit = Limit();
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
            starting.EndTurn();
            starting.EndTurn();
            Assert.True(await admitted[expected]);
            starting = slots[expected];
        }
    }

    [Fact]
    public async Task Accepting_pauses_for_a_bounded_time_when_pending_connections_make_no_progress()
    {
        var limit = Limit();
        for (var i = 0; i < Room; i++)
            _ = new Connection(limit, "10.0.0.1");
        var pause = limit.PauseWhileFullAsync(Token).AsTask();
        Assert.False(pause.IsCompleted);
        while (!pause.IsCompleted)
        {
            time.Advance(limit.PauseMax);
            await Task.Delay(1, Token);
        }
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
        var waiting = FirstBytes.ClientHelloAsync(pipe.Reader, Token);
        Assert.False(waiting.IsCompleted);
        await pipe.Writer.WriteAsync(hello.AsMemory(bytes), Token);
        Assert.True(await waiting);
        Assert.True(pipe.Reader.TryRead(out var read));
        Assert.Equal(hello.Length, read.Buffer.Length);
    }

    [Fact]
    public void A_client_gets_more_time_during_a_burst_but_not_without_end()
    {
        var (limit, least) = (Limit(), TimeSpan.FromSeconds(5));
        using var alone = new ReadDeadline(new Connection(Limit(), "10.0.0.1").Slot, least, () => { }, time);
        using var first = new ReadDeadline(new Connection(limit, "10.0.0.1").Slot, least, () => { }, time);
        for (var i = 0; i < 20_000; i++)
            _ = new Connection(limit, "10.0.0.1");
        time.Advance(ReadDeadline.Longest / 2);
        Assert.Equal((true, false), (alone.HasPassed, first.HasPassed));
        time.Advance(ReadDeadline.Longest / 2);
        Assert.True(first.HasPassed);
    }

    ConnectionLimit Limit() =>
        new(4 * Room * ConnectionLimit.PendingBytes, descriptorsMax: 100, time, NullLogger.Instance)
        {
            TurnsMax = 1,
            IdleAfter = TimeSpan.Zero,
            PauseMax = TimeSpan.FromMilliseconds(50),
        };

    /// <summary>Each has a request running.</summary>
    static async Task<List<Connection>> FillAsync(ConnectionLimit limit, string from)
    {
        var open = new List<Connection>();
        while (open.Count < Room)
        {
            open.Add(new(limit, from));
            Assert.True(await open[^1].Slot.AdmitAsync(OpenBytes));
            open[^1].Slot.Use.Begin();
            open[^1].Slot.EndTurn();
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
